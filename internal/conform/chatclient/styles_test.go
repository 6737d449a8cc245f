package chatclient_test

import (
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
)

// styled is a part of a client, with the style that its argument names. It shows refusals in its own words.
const styled = `
import contextlib, socket, sys, textwrap, time
style, state, blocked_until, last, is_behind = sys.argv[1], "anonymous", 0, "", False
def ask(command):
    global is_behind
    began = time.time()
    if style != "no flush after " + command.split()[0]:
        conn.sendall(command.encode() + b"\n" * (style != "no newline after " + command.split()[0]))
    line = conn.recv(99)
    assert style != "impatient" or time.time() - began < 1.1
    is_behind = style == "out of step" and line[-1:] != b"\n"
    conn.settimeout(0.3 if style == "until silence" else None)
    with contextlib.suppress(socket.timeout):
        while line[-1:] != b"\n" and (byte := conn.recv(1)):
            line += byte
    conn.settimeout(None)
    return line.decode().strip()
def users():
    names = ask("users").split()[1:]
    if style == "lists the others":
        names.remove(name)
    return names
def refusal(name, is_taken):
    if style == "more for one reason":
        return "Refused." + "\nUse letters." * (not is_taken)
    if style == "more the second time":
        return "Refused." + "\nAgain!" * bool(last)
    more = {"with the state": "You are still " + state, "with a capital": "Sorry, " + name.capitalize()}
    return ("Taken. " if is_taken else "Invalid. ") + more.get(style, "")
while choice := input("> "):
    if choice == "1":
        conn = socket.create_connection((sys.argv[2], sys.argv[3]))
        if style.endswith("without sync"):
            continue
        answer = ask("sync")
        if style == "translates a full server" and answer != "modeok":
            print("No room." if "full" in answer else "Failed.")
        if style == "hides a full server" and answer != "modeok":
            print("No sync." if "not supported" in answer else "Failed." if answer else "Lost.")
    elif choice == "2":
        conn.close()
    elif choice == "3" and is_behind: # it shows an old answer before the new one is sent
        print(refusal(name := input("Name: "), True), flush=True)
        time.sleep(0.02)
        conn.sendall(f"login {name}\n".encode())
    elif choice == "3" and style == "asks twice without sync":
        conn.sendall(f"login {input('Name: ')}\nusers\n".encode())
        for line in conn.makefile():
            print(line)
            if line.startswith("users"):
                break
    elif choice == "3" and style == "asks on without sync":
        lines = conn.makefile()
        for command in "login " + input("Name: "), "inbox":
            conn.sendall(command.encode() + b"\n")
            print(lines.readline())
            time.sleep(0.3)
    elif choice == "3":
        name = input("Name: ")
        if style == "recalls the last":
            print(last * last.startswith("Taken"), flush=True)
            time.sleep(0.02)
        answer = ask("login " + name)
        if style == "renames anyway" and state == "authorized":
            print("Renamed.")
        elif answer == "loginok":
            print(state := "authorized")
        elif answer.startswith("loginerr"):
            print(last := refusal(name, answer.endswith("in use")))
        else:
            print("Unexpected:", answer)
            assert style != "crashes at cmderr"
            conn.close()
    elif choice == "6" and style in ("wraps the inbox", "frames the inbox"):
        conn.sendall(b"inbox\n")
        lines = conn.makefile(encoding="utf-8")
        for _ in range(int(lines.readline().split()[1])):
            for row in textwrap.wrap("Message: " + lines.readline(), 50):
                print(f"│ {row:50} |" if style == "frames the inbox" else row)
    elif choice == "6" and style == "aligns the inbox":
        conn.sendall(b"inbox\n")
        lines = conn.makefile(encoding="utf-8")
        rows = [lines.readline().strip() for _ in range(int(lines.readline().split()[1]))]
        for row in rows:
            print(row.ljust(max(map(len, rows))), "|")
    elif choice == "6":
        if style == "syncs before the inbox":
            ask("sync")
        if (answer := ask("inbox")).startswith("inbox"):
            print(answer)
        elif style != "hides a missing inbox":
            print("No inbox.")
    elif choice == "5":
        if style == "lists the others":
            users()
        print(ask("privmsg " + input("To: ") + " " + input("Text: ")))
    elif choice == "7":
        print(*users())
    elif choice == "8":
        print(textwrap.fill(ask("joke"), 40 if style == "wraps words" else 10, subsequent_indent="\t"))
    elif choice == "4" and (text := input("Text: ")) and time.time() > blocked_until:
        print(answer := ask("msg " + text), flush=True)
        if style == "hangs after cmderr" and answer.startswith("cmderr"):
            conn.recv(1)
        if style == "ends after cmderr" and answer.startswith("cmderr"):
            break
        if "blocked" in answer:
            blocked_until = time.time() + int(answer.split()[-2])
`

// P-55: every list has the client's own name, also one that it asks for by itself.
func TestClientFindsItselfAmongTheUsers(t *testing.T) {
	t.Parallel()
	opts := conform.Options{
		Programs: started(t, "python3", "-c", styled, "lists the others", "{host}", "{port}"), Step: 9, Seed: 1,
		Only: []string{"client-users", "client-users-many", "client-private", "client-private-refused"},
	}
	for _, r := range run(t, opts).Results {
		if slices.Contains(opts.Only, r.Check.ID) && (r.Status == conform.Failed || r.Status == conform.Skipped) {
			t.Error(describe(r))
		}
	}
}

// An asynchronous client needs no sync, but its first word must not have a mark either.
func TestMarkInFrontOfAsync(t *testing.T) {
	t.Parallel()
	const marked = `
import socket, sys, threading
input("> ")
conn = socket.create_connection(tuple(sys.argv[1:]))
conn.sendall("async\n".encode("utf-8-sig"))
threading.Thread(target=lambda: [print(line, flush=True) for line in conn.makefile()], daemon=True).start()
while True:
    input("> ")
`
	results := run(t, conform.Options{Programs: started(t, "python3", "-c", marked, "{host}", "{port}"), Only: []string{"client-sync"}}).Results
	if r := results[len(results)-1]; r.Status != conform.Failed || r.Habit == nil {
		t.Error(describe(r))
	}
}

// This client misses a late answer, but reacts to Enter after its usual pause.
func TestPauseIsNoHang(t *testing.T) {
	t.Parallel()
	const pausing = `
import select, socket, sys, time
conns = []
while True:
    choice = input("> ")
    if choice == "1":
        conns = [socket.create_connection(tuple(sys.argv[1:]))]
    elif choice == "3":
        conns[0].sendall(f"login {input('Name: ')}\n".encode())
    time.sleep(0.5)
    for conn in select.select(conns, [], [], 0)[0]:
        print(conn.recv(999).decode())
`
	results := run(t, conform.Options{Programs: started(t, "python3", "-c", pausing, "{host}", "{port}"), Only: []string{"client-late-answer"}}).Results
	if r := results[len(results)-1]; r.Kind != conform.NotShown {
		t.Error(describe(r))
	}
}

// A new socket is not enough: the client must also use it.
func TestSecondConnection(t *testing.T) {
	const keeping = `
import socket, sys, threading
style, reader, writer = sys.argv[1], None, None
while choice := input("> "):
    if choice == "2":
        conn.shutdown(socket.SHUT_RDWR)
        if style == "cleans up late":  # but sooner than a person connects again
            threading.Timer(0.1, lambda: conn.shutdown(socket.SHUT_RDWR)).start()
        continue
    conn = socket.create_connection(tuple(sys.argv[2:]))
    reader = reader if reader and "old reader" in style else conn.makefile("rb")
    writer = writer if writer and "old writer" in style else conn.makefile("wb", 0)
    try:
        writer.write(b"sync\n")
        if reader.readline() != b"modeok\n":
            assert "crashes" not in style
            if "closes" in style:
                conn.shutdown(socket.SHUT_RDWR)
    except OSError:
        print("Failed.")
`
	for style, want := range map[string]conform.Kind{
		"correct": "", "cleans up late": "", "old writer": conform.Timeout,
		"old reader, closes": conform.Closed, "old reader, crashes": conform.Crashed, "old reader": conform.Timeout,
	} {
		t.Run(style, func(t *testing.T) {
			if t.Parallel(); style == "old reader" && runtime.GOOS != "linux" {
				t.Skip("NOT RUN: only Linux tells the checker about unread bytes")
			}
			opts := conform.Options{Programs: started(t, "python3", "-c", keeping, style, "{host}", "{port}"), Only: []string{"client-reconnect"}}
			results := run(t, opts).Results
			if r := results[len(results)-1]; r.Kind != want {
				t.Error(describe(r))
			}
		})
	}
}

// An asynchronous client sends no sync, so only a command shows where it writes.
func TestSecondConnectionWithAThread(t *testing.T) {
	const threaded = `
import contextlib, socket, sys, threading
writer = None
while choice := input("> "):
    if choice == "1":
        conn = socket.create_connection(tuple(sys.argv[2:]))
        writer = writer if writer and sys.argv[1] == "old writer" else conn
        threading.Thread(target=list, args=[map(print, conn.makefile())], daemon=True).start()
    with contextlib.suppress(OSError):
        if choice == "2":
            conn.shutdown(socket.SHUT_RDWR)
        elif choice == "3":
            writer.sendall(f"login {input('Name: ')}\n".encode())
`
	for style, want := range map[string]conform.Status{"correct": conform.Passed, "old writer": conform.Failed} {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Programs: started(t, "python3", "-c", threaded, style, "{host}", "{port}"), Only: []string{"client-async-reconnect"}}
			results := run(t, opts).Results
			if r := results[len(results)-1]; r.Status != want {
				t.Error(describe(r))
			}
		})
	}
}

// A client may offer only the commands that help lists (P-56). Before their step, students must discover them.
func TestHelpListsTheCommandsOfTheStep(t *testing.T) {
	for step, want := range map[int]string{6: "inbox", 7: "inbox users", conform.ExtraStep: "inbox joke users"} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			const asking = `
import socket, sys
while input("> ") == "1":
    with socket.create_connection(tuple(sys.argv[2:])) as conn, conn.makefile() as lines:
        conn.sendall(b"help\n")
        listed = lines.readline().split()
        assert [c for c in ("inbox", "joke", "users") if c in listed] == sys.argv[1].split()
        input("> ")
`
			opts := conform.Options{Programs: started(t, "python3", "-c", asking, want, "{host}", "{port}"), Step: step, Only: []string{"client-reconnect"}}
			results := run(t, opts).Results
			if r := results[len(results)-1]; r.Status != conform.Passed {
				t.Error(describe(r))
			}
		})
	}
}

// The assignment does not mention resets, so a crash at one costs no points there.
func TestCrashAtAReset(t *testing.T) {
	for dialect, want := range map[conform.Dialect]conform.Status{conform.DialectCourse: conform.Remark, conform.DialectParley: conform.Failed} {
		t.Run(string(dialect), func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{
				Programs: started(t, "python3", "-c", styled, "without try", "{host}", "{port}"), Dialect: dialect, Only: []string{"client-eof-as-answer"},
			}
			results := run(t, opts).Results
			if r := results[len(results)-1]; r.Status != want || !strings.Contains(r.Message, "reset") {
				t.Error(describe(r))
			}
		})
	}
}

// A second habit, which is correct, must not make a first one cost more.
func TestTwoHabits(t *testing.T) {
	const habitual = `
import socket, sys
style, conn, name = sys.argv[1], None, None
def ask(line):
    conn.sendall(line.encode())
    print(answer := conn.makefile().readline())
    if not answer or answer.startswith("cmderr") and style == "disconnects at cmderr":
        raise ConnectionError()
    return answer
while choice := int(input("> ")):
    try:
        if choice == 1:
            conn, name = socket.create_connection(tuple(sys.argv[2:]), timeout=11.5), None  # less than twice the checker's
            ask("sync" if style == "unended sync" else "sync\n")
        elif not conn or choice == 3 and name:
            print("Not now.")
        elif choice == 2:
            conn = conn.close()
        elif choice == 3:
            wanted = input("Name: ")
            name = wanted * (ask(("LOGIN " if style == "wrong login" else "login ") + wanted + "\n") == "loginok\n")
        elif choice == 4:
            ask("msg " + input("Text: ") + "\n")
        elif choice == 5:
            ask("privmsg " + input("To: ") + " " + input("Text: ") + "\n")
        elif choice == 7:
            ask("users\n")
    except OSError:
        conn = print("Disconnected.")
`
	for style, check := range map[string]string{
		"disconnects at cmderr": "client-cmderr", "wrong login": "client-login-refused", "unended sync": "client-login",
	} {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{
				Programs: started(t, "python3", "-c", habitual, style, "{host}", "{port}"), Step: 8, Timeout: 6 * time.Second, Only: []string{check},
			}
			results := run(t, opts).Results
			if r := results[len(results)-1]; r.Status != conform.Passed {
				t.Error(describe(r))
			}
		})
	}
}

func TestEndIsNoHang(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Programs: started(t, "python3", "-c", styled, "ends after cmderr", "{host}", "{port}"), Step: 9, Only: []string{"client-cmderr"}}
	results := run(t, opts).Results
	if r := results[slices.IndexFunc(results, func(r conform.Result) bool { return r.Check.ID == "client-cmderr" })]; r.Kind != conform.Ended {
		t.Error(describe(r))
	}
}

func TestStyles(t *testing.T) {
	for style, c := range map[string]struct {
		check string
		fails bool
	}{
		"with the state":          {"client-segments", false},
		"with a capital":          {"client-segments", false},
		"more for one reason":     {"client-login-refused", false},
		"crashes at cmderr":       {"client-cmderr", true},
		"more the second time":    {"client-login-refused", true},
		"renames anyway":          {"client-login-refused", true},
		"recalls the last":        {"client-segments", false},
		"closes at cmderr":        {"client-cmderr", false},
		"hides a missing inbox":   {"client-cmderr", true},
		"syncs before the inbox":  {"client-cmderr", false},
		"no newline after msg":    {"client-cmderr", false},
		"no flush after users":    {"client-cmderr", false},
		"hangs after cmderr":      {"client-cmderr", true},
		"asks on without sync":    {"client-sync", true},
		"asks twice without sync": {"client-sync", false},
		"obeys a block":           {"client-public-refused", false},
		"out of step":             {"client-segments", true},
		"impatient":               {"client-late-answer", true},
		"until silence":           {"client-byte-by-byte", true},

		"wraps words":              {"client-joke", false},
		"wraps the inbox":          {"client-inbox-utf8", false},
		"frames the inbox":         {"client-inbox-words", false},
		"aligns the inbox":         {"client-inbox-full", false},
		"shows word by word":       {"client-joke", true},
		"translates a full server": {"client-server-full", false},
		"hides a full server":      {"client-server-full", true},
	} {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{
				Programs: started(t, "python3", "-c", styled, style, "{host}", "{port}"), Dialect: conform.DialectParley, Seed: 1, Only: []string{c.check},
			}
			if !slices.Contains([]string{"client-joke", "client-server-full", "client-inbox-full"}, c.check) { // the course requires none
				opts.Dialect, opts.Step = conform.DialectCourse, 9
			}
			for _, r := range run(t, opts).Results {
				if r.Check.ID == c.check && (r.Status == conform.Skipped || (r.Status == conform.Failed) != c.fails) {
					t.Error(describe(r))
				}
			}
		})
	}
}

// A query that comes just before a choice is not the result of that choice.
func TestQueryBeforeAChoiceIsAnswered(t *testing.T) {
	t.Parallel()
	const refreshing = `
import socket, sys, time
while True:
    print("> ", end="", flush=True)
    if "conn" in globals():
        time.sleep(0.005)
        conn.sendall(b"users\n")
    if input() == "1":
        conn = socket.create_connection(tuple(sys.argv[1:]))
    else:
        conn.sendall(b"inbox\n")
`
	check := &conform.Check{ID: "chosen", Target: conform.Client, TestClient: func(t *conform.ClientT) {
		t.StartProgram()
		t.Choose("connect")
		p := t.Accept("server")
		p.Answer(func(line string) (string, bool) { return "users", line == "users" })
		p.Ignore()
		t.Choose("inbox")
		if line, _ := p.Line(t.Timeout()); line != "inbox" {
			t.Fail(conform.WrongLine, "inbox", "got %q", line)
		}
	}}
	passesOnce(t, refreshing, check)
}

// passesOnce wants a client to pass a check in one of five runs. A busy machine may prolong its
// pause beyond that of the checker.
func passesOnce(t *testing.T, script string, check *conform.Check) {
	t.Helper()
	var last conform.Result
	for range 5 {
		opts := conform.Options{Programs: started(t, "python3", "-c", script, "{host}", "{port}")}
		report, err := conform.Run(t.Context(), conform.Client, []*conform.Check{check}, opts)
		if err != nil {
			t.Fatal(err)
		}
		if last = report.Results[0]; last.Status == conform.Passed {
			return
		}
	}
	t.Error(describe(last))
}

// Each answer makes this client draw its prompt again. It is quiet only while it waits for one.
func TestPollingIsNoEndlessOutput(t *testing.T) {
	t.Parallel()
	const polling = `
import socket, sys, threading, time
def poll(conn):
    while not conn.sendall(b"users\n") and conn.recv(99):
        print("\r[online] > ", end="", flush=True)
        time.sleep(0.1)
while input("> "):
    threading.Thread(target=poll, args=[socket.create_connection(tuple(sys.argv[1:]))]).start()
`
	passesOnce(t, polling, &conform.Check{ID: "settles", Target: conform.Client, TestClient: func(t *conform.ClientT) {
		t.StartProgram()
		t.Choose("connect")
		p := t.Accept("server")
		p.Answer(func(string) (string, bool) { return "users", true })
		p.Ignore()
		t.Settled(0)
	}})
}
