package chatclient_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/rig"
)

// busy is a client for Node that logs in. Before each menu it pauses, and reads its inbox. Its
// readline drops every line that is typed meanwhile.
const busy = `
const [host, port] = process.argv.slice(1);
const readline = require('readline/promises');
const keys = readline.createInterface({input: process.stdin, output: process.stdout});
let socket, answers;
const ask = async command => {
	socket.write(command + '\n');
	return (await answers.next()).value;
};
(async () => {
	for (;;) {
		await require('timers/promises').setTimeout(200);
		if (socket) await ask('inbox');
		const choice = await keys.question('> ');
		if (choice == '1') {
			socket = require('net').connect(port, host);
			answers = readline.createInterface({input: socket})[Symbol.asyncIterator]();
			await ask('sync');
		} else if (choice == '2') {
			socket = void socket?.destroy();
		} else if (choice == '3') {
			console.log(await ask('login ' + await keys.question('Name: ')));
		}
	}
})();`

// These clients count as connected until their socket has closed. One waits for the server's EOF.
func TestDisconnectTakesAMoment(t *testing.T) {
	for _, disconnect := range []string{"socket?.end()", "setTimeout(() => socket?.destroy(), 200)"} {
		t.Run(disconnect, func(t *testing.T) {
			nodePasses(t, strings.NewReplacer(
				"if (socket) await ask('inbox');", "",
				"await require('timers/promises').setTimeout(200);", "",
				"choice == '1'", "choice == '1' && !socket",
				"connect(port, host)", "connect(port, host).on('close', () => socket = null)",
				"socket = void socket?.destroy()", disconnect,
			).Replace(busy), "client-cmderr")
		})
	}
}

// racing shows answers as they come, in its own words. Only every second refusal is faster than its menu.
const racing = `
const [host, port] = process.argv.slice(1);
const readline = require('readline/promises');
const keys = readline.createInterface({input: process.stdin, output: process.stdout, terminal: false});
const words = line => /in use/.test(line) ? 'Taken' : /format/.test(line) ? 'Bad name' : /err/.test(line) ? 'Error' : 'Fine';
let socket, shown = () => {}, logins = 0;
(async () => {
	for (;;) {
		const choice = await keys.question('Menu\n> ');
		if (choice == '1') {
			socket = require('net').connect(port, host).on('error', () => {});
			readline.createInterface({input: socket}).on('line', line => setTimeout(() => shown(console.log(words(line))), 40));
			socket.write('sync\n');
		} else if (choice == '2') {
			socket?.destroy();
		} else if (choice == '3') {
			socket.write('login ' + await keys.question('Name: ') + '\n');
			if (logins++ % 2) await new Promise(resolve => shown = resolve);
		}
	}
})();`

// The checker types only when the menu is back.
func TestBusyBeforeTheMenu(t *testing.T) { nodePasses(t, busy, "client-cmderr") }

// The prompt counts only at the start of a line.
func TestAnswerContainsThePrompt(t *testing.T) {
	nodePasses(t, strings.Replace(busy, "console.log(", "console.log('<server>', ", 1), "client-cmderr", "client-login-refused")
}

// The menu may come before an answer, and on the same line.
func TestAnswerRacesTheMenu(t *testing.T) {
	nodePasses(t, racing, "client-modeok", "client-login-refused")
}

// gated has a menu that returns at once, and refuses a command until the answer before it has been handled.
const gated = `
const [host, port] = process.argv.slice(1);
const readline = require('readline/promises');
const keys = readline.createInterface({input: process.stdin, output: process.stdout, terminal: false});
let socket, granted = {};
const grant = line => console.log(granted[line] = line);
const later = then => setTimeout(then, 150);
const work = (then, end = Date.now() + 600) => Date.now() < end ? setImmediate(work, then, end) : then();
(async () => {
	for (;;) {
		const choice = await keys.question('> ');
		if (choice == '1') {
			socket = require('net').connect(port, host).on('error', () => {});
			readline.createInterface({input: socket}).on('line', line => {
				if (line == 'modeok' || line == 'loginok') { HANDLE }
			});
			socket.write('sync\n');
		} else if (choice == '3' && granted.modeok) {
			socket.write('login ' + await keys.question('Name: ') + '\n');
		} else if (choice == '5' && granted.loginok) {
			socket.write('privmsg ' + await keys.question('To: ') + ' ' + await keys.question('Text: ') + '\n');
		}
	}
})();`

// Java may work that long for its first time stamp, because it loads classes.
func TestStateChangesAfterTheMenu(t *testing.T) {
	for name, handle := range map[string]string{
		"sleeps":         "later(() => grant(line))",
		"works":          "work(() => grant(line))",
		"echoes, works":  "console.log('Server:', line); work(() => grant(line))",
		"asks, works":    `console.log('Server:', line); work(() => { socket.write('users\n'); work(() => grant(line)) }, Date.now() + 100)`,
		"shows a clock":  "grant(line); work(null, Infinity); globalThis.clock ??= setInterval(console.log, 1000, 'tick')",
		"works for ever": "grant(line); work(null, Infinity)",
	} {
		t.Run(name, func(t *testing.T) { nodePasses(t, strings.Replace(gated, "HANDLE", handle, 1), "client-private") })
	}
}

// This client connects at its start, and polls for the answer without a pause.
func TestPollingClientGetsItsAnswer(t *testing.T) {
	const polling = `
const [host, port] = process.argv.slice(1);
console.log('Connecting...');
let answer, end = Date.now() + 4000;
require('net').connect(port, host).on('error', () => {}).on('data', data => answer = data).write('sync\n');
(function poll() {
	if (!answer && Date.now() < end) return setImmediate(poll);
	if (!answer) require('fs').writeFileSync(MARK, '');
	process.stdout.write('> ');
	require('readline').createInterface({input: process.stdin}).on('line', () => process.stdout.write('> '));
})();`
	mark := filepath.Join(t.TempDir(), "gave-up")
	client := node(t, strings.Replace(polling, "MARK", strconv.Quote(mark), 1))
	// The checker first waits 1.5 s for a prompt. On a busy machine, its clock can be four times slower than the client's.
	for range 3 {
		failsNone(t, client, "client-connect")
		if os.Remove(mark) != nil {
			return
		}
	}
	t.Error("the client has waited 4 s in vain, three times")
}

// This client asks for a name until one is accepted, and has another question for later attempts.
func TestSecondQuestionForAName(t *testing.T) {
	const persistent = `
const [host, port] = process.argv.slice(1);
const linesOf = input => require('readline').createInterface({input})[Symbol.asyncIterator]();
const keys = linesOf(process.stdin), read = async prompt => (process.stdout.write(prompt), (await keys.next()).value);
let socket, answers;
const ask = async command => (socket.write(command + '\n'), (await answers.next()).value);
(async () => {
	for (;;) {
		const choice = await read('> ');
		if (choice == '1') {
			answers = linesOf(socket = require('net').connect(port, host));
			await ask('sync');
		}
		for (let question = 'Name: '; choice == '3'; question = 'Another name: ') {
			const answer = await ask('login ' + await read(question));
			console.log(answer == 'loginok' ? 'Welcome' : answer.includes('in use') ? 'That name is taken' : 'Only letters, please');
			if (answer == 'loginok') break;
		}
	}
})();`
	nodePasses(t, persistent, "client-segments")
}

// eventful does not wait for its connection. Its prompt shows the state, and it pauses after a command.
const eventful = `
const [host, port] = process.argv.slice(1);
const readline = require('readline/promises');
const keys = readline.createInterface({input: process.stdin, output: process.stdout});
let socket;
(async () => {
	for (;;) {
		const choice = await keys.question(socket ? 'online> ' : 'offline> ');
		if (choice == '1') {
			socket = require('net').connect(port, host, () => console.log('Connected'));
			socket.on('error', () => setTimeout(() => socket = void console.log('No server'), 40));
			readline.createInterface({input: socket}).on('error', () => {}).on('line', console.log);
		} else if (choice == '3') {
			socket.write('login ' + await keys.question('Name: ') + '\n');
			await require('timers/promises').setTimeout(400);
		}
	}
})();`

func TestPromptChanges(t *testing.T) { nodePasses(t, eventful, "client-login-refused") }

func TestErrorAfterThePrompt(t *testing.T) {
	nodePasses(t, strings.Replace(eventful, "offline", "online", 1), "client-nobody-listens")
}

func TestWelcomeBeforeAPause(t *testing.T) {
	nodePasses(t, "console.log('Welcome');"+busy, "client-connect")
}

// The checker types an argument only when its question has come.
func TestQueryBeforeAQuestion(t *testing.T) {
	nodePasses(t, strings.Replace(busy, "'3') {", "'3') { await ask('users');", 1), "client-login")
}

func TestPauseBeforeAQuestion(t *testing.T) {
	const pause = "console.log('Login'); await require('timers/promises').setTimeout(300);"
	nodePasses(t, strings.Replace(busy, "'3') {", "'3') {"+pause, 1), "client-login")
}

// The checks of line ends answer no query. Later checks must still wait for the question.
func TestUnansweredQueryBeforeAQuestion(t *testing.T) {
	const private = `if (choice == '4') {
		console.log(await ask('msg ' + await keys.question('Text: ')));
	} else if (choice == '7') {
		console.log(await ask('users'));
	} else if (choice == '5') {
		console.log('Online');
		await require('timers/promises').setTimeout(100);
		await ask('users');
		await ask('privmsg ' + await keys.question('To: ') + ' ' + await keys.question('Text: '));
	} else if (choice == '3')`
	script := strings.NewReplacer("if (choice == '3')", private, "if (socket) await ask('inbox');", "").Replace(busy)
	for _, r := range run(t, conform.Options{Programs: inTurn{node(t, script)}, Only: []string{"client-line-end", "client-private"}}).Results {
		if r.Status != conform.Passed {
			t.Error(describe(r))
		}
	}
}

// inTurn runs one check at a time.
type inTurn struct{ rig.Programs }

func (inTurn) Together() bool { return false }

// A sync before the question for a name is no query, and its client is not asynchronous.
func TestSyncBeforeAQuestion(t *testing.T) {
	script := strings.NewReplacer("await ask('sync');", "", "if (socket) await ask('inbox');", "",
		"'3') {", "'3') { console.log(await ask('sync')); await answers.next();").Replace(busy)
	results := run(t, conform.Options{Programs: node(t, script), Only: []string{"client-sync"}, Once: true}).Results
	if r := results[len(results)-1]; r.Status != conform.Failed {
		t.Error(describe(r))
	}
}

func node(t *testing.T, script string) rig.Programs {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("NOT RUN: the client needs the program node (Debian: nodejs)")
	}
	t.Parallel()
	return started(t, "node", "-e", script, "{host}", "{port}")
}

func nodePasses(t *testing.T, script string, checks ...string) {
	t.Helper()
	failsNone(t, node(t, script), checks...)
}

func failsNone(t *testing.T, client rig.Programs, checks ...string) {
	t.Helper()
	for _, r := range run(t, conform.Options{Programs: client, Only: checks}).Results {
		if r.Status == conform.Failed || r.Status == conform.Skipped {
			t.Error(describe(r))
		}
	}
}

// An answer that ends like the prompt is no prompt, as long as the whole prompt still comes.
func TestAnswerContainsTheEndOfThePrompt(t *testing.T) {
	script := strings.NewReplacer("'online> ' : 'offline> '", "'[online] Choice: ' : 'Choice: '",
		"on('line', console.log)", "on('line', line => console.log('Server: ' + line))").Replace(eventful)
	nodePasses(t, script, "client-login-refused")
}
