package chatclient_test

import (
	"os/exec"
	"testing"

	"parley/internal/conform"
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

// The checker types only when the menu is back.
func TestBusyBeforeTheMenu(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("NOT RUN: the client needs the program node (Debian: nodejs)")
	}
	program := started(t, "node", "-e", busy, "{host}", "{port}")
	for _, r := range run(t, conform.Options{Programs: program, Only: []string{"client-cmderr"}}).Results {
		if r.Status == conform.Failed || r.Status == conform.Skipped {
			t.Error(describe(r))
		}
	}
}
