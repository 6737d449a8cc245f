# How parley is written, as far as a program can tell. `make lint` runs it, with the version in ci/versions.env.
version: "2"

run:
  allow-serial-runners: true # a second run waits for the first, such as that of an editor
  # The rules below name files from the root of the repository.
  relative-path-mode: cfg

formatters:
  enable: [gofumpt, gci]
  settings:
    gofumpt:
      module-path: parley # without a dot in it, it would be taken for the standard library's
    gci:
      sections: [standard, default, prefix(parley)]

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errorlint
    - exhaustive
    - forbidigo
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - sloglint
    - unconvert
    - usetesting

  settings:
    # The import rules; docs/architecture.md has a drawing. A list whose mode is strict allows what it names and nothing else.
    # `$` ends an exact name; without it a name stands for everything below it too. Of two that fit, the longer counts.
    # Tests are free: they may set up a whole server around the one thing they test.
    depguard:
      rules:
        proto-is-pure:
          list-mode: strict
          files: ["${base-path}/proto/**", "!$test"]
          allow: [$gostd]
          deny:
            - {pkg: net, desc: "proto speaks of bytes only; connections are internal/wire's"}
            - {pkg: time, desc: "proto has no clock: what it returns depends on its input alone"}
            - {pkg: log, desc: "proto returns what is wrong and leaves logging to its caller"}
            - {pkg: parley, desc: "everything else is built on proto, so it imports nothing of ours"}
            - &module {pkg: github.com, desc: "this package makes do with the standard library"}
            - &x {pkg: golang.org, desc: "this package makes do with the standard library"}
        client-knows-no-server:
          list-mode: strict
          files: ["${base-path}/client/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/wire$]
          deny:
            - {pkg: parley, desc: "the client is public and speaks to any server: it shares proto and internal/wire with ours, nothing else"}
            - *module
            - *x
        wire-carries-lines:
          list-mode: strict
          files: ["${base-path}/internal/wire/**", "!$test"]
          allow: [$gostd, parley/proto$, golang.org/x/sys/unix$]
          deny:
            - {pkg: parley, desc: "wire is below clients and servers alike and knows of neither"}
            - *module
            - *x
        session-is-a-value:
          list-mode: strict
          files: ["${base-path}/internal/session/**", "!$test"]
          allow: [$gostd, sync/atomic$, parley/proto$, parley/internal/hub$]
          deny:
            - &nolock {pkg: sync, desc: "one goroutine owns all sessions and the hub, so nothing here has a lock"}
            - &nocontext {pkg: context, desc: "this package is a value: nothing in it waits, so nothing is called off"}
            - &nonet {pkg: net, desc: "this package is a value: connections are internal/loop's"}
            - &noos {pkg: os, desc: "this package is a value: what it needs of the system it is given"}
            - &nosyscall {pkg: syscall, desc: "this package is a value: connections are internal/loop's"}
            - &nolog {pkg: log, desc: "this package is a value: what is worth a log line it returns"}
            - &nosql {pkg: database/sql, desc: "this package is a value: storage is wired up in internal/server"}
            - {pkg: parley, desc: "a session takes blocks from the hub; it asks a room for everything else"}
            - *module
            - *x
        hub-is-a-value:
          list-mode: strict
          files: ["${base-path}/internal/hub/**", "!$test"]
          allow: [$gostd, parley/proto$]
          deny:
            - *nolock
            - *nocontext
            - *nonet
            - *noos
            - *nosyscall
            - *nolog
            - *nosql
            - {pkg: time, desc: "the hub has no clock: a block comes with its stamp"}
            - {pkg: parley, desc: "the hub is told what happens; it knows only proto"}
            - *module
            - *x
        room-answers-sessions:
          list-mode: strict
          files: ["${base-path}/internal/room/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/hub$, parley/internal/session$]
          deny:
            - *nolock
            - *nonet
            - *noos
            - *nosyscall
            - *nolog
            - *nosql
            - {pkg: parley, desc: "a room reaches the history, the cluster and the loop through small interfaces of its own"}
            - *module
            - *x
        loop-drives-sessions:
          list-mode: strict
          files: ["${base-path}/internal/loop/**", "!$test"]
          allow: [$gostd, parley/internal/session$, parley/internal/wire$, golang.org/x/sys/unix$]
          deny:
            - {pkg: parley, desc: "the loop moves bytes and calls sessions; it knows their states and nothing of a chat"}
            - *module
            - {pkg: golang.org, desc: "the loop makes do with the standard library and system calls"}
        sim-is-tests:
          list-mode: strict
          files: ["${base-path}/internal/sim/**", "!$test"]
          allow: []
          deny:
            - {pkg: $gostd, desc: "the simulation has only tests"}
            - {pkg: parley, desc: "the simulation has only tests"}
        history-keeps-what-was-said:
          list-mode: strict
          files: ["${base-path}/internal/history/**", "!$test"]
          allow: [$gostd, parley/proto$, modernc.org/sqlite$, golang.org/x/sync/semaphore$, golang.org/x/sys/unix$]
          deny:
            - {pkg: parley, desc: "history takes lines and gives lines; who said them to whom is the hub's"}
            - *module
            - *x
        cluster-is-a-room-of-many:
          list-mode: strict
          files: ["${base-path}/internal/cluster/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/hub$, parley/internal/history$, parley/internal/blocking$, github.com/nats-io/nats.go, golang.org/x/sync/errgroup$, golang.org/x/sync/semaphore$, golang.org/x/sync/singleflight$]
          deny:
            - {pkg: parley, desc: "a cluster is a hub of several servers: it has one and remembers what was said, and knows neither sessions nor connections"}
            - {pkg: github.com, desc: "NATS is the engine, there is nothing beside it"}
            - {pkg: golang.org, desc: "NATS is the engine, there is nothing beside it"}
        access-knows-no-server:
          list-mode: strict
          files: ["${base-path}/internal/access/**", "${base-path}/internal/control/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/access$, golang.org/x/net/netutil$]
          deny:
            - {pkg: parley, desc: "the server and parley admin share these packages, which know neither"}
            - *module
            - *x
        web-knows-no-chat:
          list-mode: strict
          files: ["${base-path}/internal/web/**", "!$test"]
          allow: [$gostd]
          deny:
            - {pkg: parley, desc: "web carries lines to browsers; who answers them is a function that it is given"}
            - {pkg: github.com, desc: "web frames WebSockets itself (decision 25), on the standard library"}
            - *x
        server-is-wiring:
          list-mode: lax
          files: ["${base-path}/internal/server/**", "!$test"]
          deny:
            - {pkg: parley/client, desc: "a server is no client"}
            - {pkg: parley/internal/menu, desc: "a server is no client"}
            - {pkg: parley/internal/transcript, desc: "transcripts are what tests and checkers expect; a server that reads them would mark its own work"}
            - {pkg: parley/cmd, desc: "options come down from cmd/parley, never the other way"}
        engine-is-the-servers:
          list-mode: lax
          files: ["${base-path}/cmd/**", "${base-path}/lab/**", "${base-path}/ci/**", "!$test"]
          deny:
            - {pkg: parley/internal/loop, desc: "only internal/server knows of the loop and what it drives"}
            - {pkg: parley/internal/room, desc: "only internal/server knows of the loop and what it drives"}
            - {pkg: parley/internal/hub, desc: "only internal/server knows of the loop and what it drives"}
            - {pkg: parley/internal/session, desc: "only internal/server knows of the loop and what it drives"}
        menu-is-plain-text:
          list-mode: strict
          files: ["${base-path}/internal/menu/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/errno$, parley/client$]
          deny:
            - {pkg: parley, desc: "the menu is an ordinary user of the public client"}
            - &plain {pkg: github.com, desc: "the menu is a plain reader and writer, no terminal library, so that a program can drive it"}
            - {pkg: golang.org, desc: "the menu is a plain reader and writer, no terminal library, so that a program can drive it"}
        uplink-has-no-display:
          list-mode: strict
          files: ["${base-path}/internal/chat/uplink/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/errno$, parley/client$]
          deny:
            - {pkg: parley, desc: "the uplink is an ordinary user of the public client, for scripts and people alike"}
            - *module
            - *x
        chat-has-no-display:
          list-mode: strict
          files: ["${base-path}/internal/chat/*.go", "!$test"]
          allow: [$gostd, parley/proto$, parley/client$, parley/internal/chat/uplink$, github.com/charmbracelet/x/ansi$]
          deny:
            - {pkg: parley, desc: "conversations and commands are the same for every display and every server"}
        displays-show-a-chat:
          list-mode: strict
          files: ["${base-path}/internal/chat/screen/**", "${base-path}/internal/chat/plain/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/errno$, parley/client$, parley/internal/chat$, parley/internal/chat/uplink$, parley/internal/explain$, parley/internal/rules$, charm.land/bubbletea/v2$, github.com/charmbracelet/colorprofile$, github.com/charmbracelet/x/ansi$, github.com/ergochat/readline$, parley/internal/terminal$]
          deny:
            - {pkg: parley, desc: "a display knows neither a server nor the other display"}
            - {pkg: charm.land, desc: "lipgloss and bubbles would run tmux at the start of every subcommand (decision 36)"}
        warmup-stands-alone:
          list-mode: strict
          files: ["${base-path}/internal/warmup/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/session$, parley/internal/wire$]
          deny:
            - {pkg: parley, desc: "the sum service shares with the chat the life of a connection (session.Life); its client shares internal/wire; nothing else"}
            - *module
            - *x
        load-speaks-the-wire:
          list-mode: strict
          files: ["${base-path}/internal/load/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/target$, parley/internal/wire$, github.com/HdrHistogram/hdrhistogram-go$, github.com/dustin/go-humanize$, golang.org/x/sys/unix$]
          deny:
            - {pkg: parley, desc: "load is put on any server: it shares lines and connections with ours, nothing else"}
            - {pkg: github.com, desc: "a load generator is as fast as what it is made of: histograms, and names for numbers"}
            - {pkg: golang.org, desc: "a load generator is as fast as what it is made of: histograms, and names for numbers"}
        target-is-an-address:
          list-mode: strict
          files: ["${base-path}/internal/target/**", "!$test"]
          allow: [$gostd, parley/internal/errno$, parley/internal/wire$]
          deny:
            - {pkg: parley, desc: "which address a tool may aim at is no matter of what it does there"}
            - *module
            - *x
        checker-shares-no-code:
          list-mode: strict
          files: ["${base-path}/internal/conform/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/errno$, parley/internal/rules$, parley/internal/pcapng$, parley/internal/conform, github.com/BurntSushi/toml$, github.com/creack/pty$, golang.org/x/sys/unix$]
          deny:
            - {pkg: parley, desc: "a checker that uses the code it judges would share its bugs; the rule ids of proto and the page they stand on are all it needs"}
            - {pkg: github.com, desc: "a checker makes do with the standard library, TOML and pseudo-terminals"}
            - {pkg: golang.org, desc: "a checker makes do with the standard library, TOML and pseudo-terminals"}
        explain-is-a-value:
          list-mode: strict
          files: ["${base-path}/internal/explain/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/rules$]
          deny:
            - *nolock
            - *nocontext
            - *nonet
            - *noos
            - *nolog
            - {pkg: parley, desc: "the explainer gets bytes and times; it knows no connection and no server"}
            - *module
            - *x
        docs-are-pages:
          list-mode: strict
          files: ["${base-path}/docs/**", "!$test"]
          allow: [$gostd]
          deny:
            - {pkg: parley, desc: "the pages are quoted by programs; they know of none"}
            - *module
            - *x
        transcript-is-data:
          list-mode: strict
          files: ["${base-path}/internal/transcript/*.go", "!$test"]
          allow: [$gostd, parley/proto$]
          deny:
            - {pkg: parley, desc: "transcripts say what a server does; they take rule ids from proto and nothing from what they judge"}
            - *module
            - *x
        play-shares-no-bugs:
          list-mode: strict
          files: ["${base-path}/internal/transcript/play/**", "!$test"]
          allow: [$gostd, parley/proto$, parley/internal/errno$, parley/internal/transcript$]
          deny:
            - {pkg: parley, desc: "a judge that uses the code it judges, or our client, would share its bugs"}
            - *module
            - *x

    exhaustive:
      default-signifies-exhaustive: true

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^print(ln)?$
          msg: write to the io.Writer you were given
        - pattern: ^fmt\.Print.*$
          msg: write to the io.Writer you were given
        - pattern: ^log\..*$
          msg: use the *slog.Logger you were given
        - pattern: ^slog\.(Debug|Info|Warn|Error|Log|LogAttrs|With|Default|SetDefault)(Context)?$
          msg: use the *slog.Logger you were given
        - pattern: ^os\.Exit$
          msg: return an error; only cmd/parley/main.go ends the program
        - pattern: ^time\.Sleep$
          msg: a test waits for an event, never for a time; inside a synctest bubble say so in a nolint
        - pattern: ^syscall\.E(ADDR|CONN).*$
          msg: Windows has other numbers; ask internal/errno
        # These hold in the packages that are values, see the exclusions.
        - pattern: ^time\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)$
          msg: a value has no clock; take the time as a parameter

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      enable-default-rules: true
      rules:
        - name: function-length
          arguments: [40, 70] # statements, lines
        - name: file-length-limit
          arguments: [{max: 500, skip-comments: true, skip-blank-lines: true}]
        - name: cognitive-complexity
          arguments: [20]

    sloglint:
      no-global: all
      static-msg: true
      msg-style: lowercased
      key-naming-case: snake

  exclusions:
    generated: strict
    presets: [std-error-handling]
    rules:
      - path: _test\.go$
        linters: [errcheck, noctx]
      # The history is a file on this machine: nobody's leaving should end what is done to it.
      - path: ^internal/history/
        linters: [noctx]
      # The body of a WebSocket's handshake need not be closed, its documentation says.
      - path: (internal/web/socket|internal/server/browsers)_test\.go$
        linters: [bodyclose]
      - path: _test\.go$
        linters: [revive]
        text: ^(function-length|file-length-limit|cognitive-complexity)
      # TestMain ends the test program; the tools of ci have mains of their own.
      - path: (^cmd/parley/main|^ci/[a-z]+/main|^packaging/main|_test)\.go$
        linters: [forbidigo]
        text: os\.Exit
      - path-except: _test\.go$
        linters: [forbidigo]
        text: a test waits for an event
      - path: (^internal/errno/.*|_test\.go)$
        linters: [forbidigo]
        text: Windows has other numbers
      - path-except: ^internal/(session|hub|room)/
        linters: [forbidigo]
        text: a value has no clock
      - path: _test\.go$
        linters: [forbidigo]
        text: a value has no clock

issues:
  # Everything at once: one finding never hides another.
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false
