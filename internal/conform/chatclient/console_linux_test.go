package chatclient_test

import (
	"os/exec"
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/drive"
)

// console has the habits of C# programs that its first argument names.
const console = `
import os, socket, sys, termios, threading, time, tty
habits = sys.argv[1].split()
def ask(question):
    if "raw" in habits:
        tty.setraw(0, termios.TCSANOW)
        print(question, end=" ")
        return b"".join(iter(lambda: os.read(0, 1), b"\r")).decode()
    return input(question + ("\n" if "lines" in habits else " "))
def pause():
    if "halves" in habits:
        time.sleep(0.2)
        print("Done", end="", flush=True)
        time.sleep(0.005)
        print()
    time.sleep(0.9 if "silently" in habits else 0.2)
    print("Press any key" + ("\nmodeok" if "thread" in habits else ""))
    if "getch" in habits:
        time.sleep(0.01)
        termios.tcflush(0, termios.TCIFLUSH)
    if "arrow" in habits:
        time.sleep(0.02)
    input("> " if "arrow" in habits else "")
    if "redraws" in habits:
        print("Press any key")
        time.sleep(0.01)
        print("Back to the menu")
        time.sleep(0.3)
def listen():
    for line in server.makefile():
        print(line)
def tell(command):
    server.sendall(command.encode("utf-8-sig" if "boms" in habits else "utf-8") + b"\n")
    if "silently" in habits:
        server.recv(100)
    elif "logs" in habits:
        log.append(server.recv(100))
        print(*log, sep="\n")
    elif "async" not in habits:
        print(server.recv(100))
if "igncr" in habits:
    os.system("stty igncr")
if "crashes" in habits:
    sys.exit("Cannot find module" + "\n    at require" * 20)
if "welcomes" in habits:
    pause()
def key(question):
    usual = termios.tcgetattr(0)
    tty.setraw(0)
    print(question, end=" ")
    typed = os.read(0, 100).decode()
    termios.tcsetattr(0, termios.TCSANOW, usual)
    return typed
server, log = None, []
while True:
    print("Online" if server else "Offline")
    choice = (key if "keys" in habits else ask)("Choice:")
    if "echoes" in habits:
        print(choice)
        time.sleep(0.1)
        termios.tcflush(0, termios.TCIFLUSH)
    if choice in ("9", ""):
        sys.exit(pause())
    if choice == "2" and server:
        server = server.close()
    if choice == "3":
        tell("login " + ask("Name:"))
    if choice != "1":
        continue
    try:
        server = socket.create_connection(tuple(sys.argv[2:]))
    except OSError:
        continue
    if "bom" in habits:
        server.sendall("\ufeff".encode())
    if "async" in habits:
        threading.Thread(target=listen).start()
    else:
        tell("sync")
    if "pauses" in habits:
        pause()
`

func checkConsole(t *testing.T, habits, id string) *conform.Report {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("NOT RUN: the client needs the program python3")
	}
	t.Parallel()
	text := `connect = ["1{noenter}"]
		login = ["3{noenter}", "{name}"]
		disconnect = ["2{noenter}"]
		quit = ["9"]
		questions = ["Press any key", ""]`
	if habits != "keys" {
		text = strings.ReplaceAll(text, "{noenter}", "")
	}
	keys, err := drive.ParseKeys("keys.toml", text)
	if err != nil {
		t.Fatal(err)
	}
	programs, err := drive.New(drive.Options{
		Command: []string{"python3", "-c", console, habits, "{host}", "{port}"},
		Keys:    keys,
	})
	if err != nil {
		t.Fatal(err)
	}
	return run(t, conform.Options{Programs: programs, Only: []string{id}})
}

// A question that comes late must not get the next choice as its reply.
func TestChoiceWaitsForAQuestion(t *testing.T) {
	for _, habit := range []string{"lines", "welcomes", "getch", "silently", "redraws", "halves", "thread", "arrow"} {
		t.Run(habit, func(t *testing.T) { wantPassed(t, checkConsole(t, "pauses "+habit, "client-login")) })
	}
}

// The program shows all earlier answers with each new one.
func TestOldErrorStaysOnTheScreen(t *testing.T) {
	wantPassed(t, checkConsole(t, "logs", "client-cmderr"))
}

func TestQuestionBeforeTheEnd(t *testing.T) { wantPassed(t, checkConsole(t, "", "client-quit")) }

// The program shows what was typed long before it asks, and drops what is typed in between.
func TestEchoIsNoQuestion(t *testing.T) { wantPassed(t, checkConsole(t, "echoes", "client-login")) }

// A key must come alone: without Enter, and without the next line.
func TestSingleKeys(t *testing.T) { wantPassed(t, checkConsole(t, "keys", "client-login")) }

// A program with its own line editor may know Enter only as a CR.
func TestEnterIsACarriageReturn(t *testing.T) { wantPassed(t, checkConsole(t, "raw", "client-login")) }

// JLine does that on a terminal without features.
func TestCarriageReturnsAreIgnored(t *testing.T) {
	wantPassed(t, checkConsole(t, "igncr", "client-connect"))
}

// Node and Java print the error above its stack trace.
func TestCrashShowsItsError(t *testing.T) {
	if r := checkConsole(t, "crashes", "client-connect").Results[0]; !strings.Contains(r.Printed, "Cannot find module") {
		t.Errorf("%s\nprinted: %q", describe(r), r.Printed)
	}
}

func TestByteOrderMarkFailsOneCheck(t *testing.T) {
	for _, habits := range []string{"bom", "bom async", "boms"} {
		t.Run(habits, func(t *testing.T) {
			for _, r := range checkConsole(t, habits, "client-login").Results {
				meets := r.Check.ID == "client-sync"
				if meets != strings.Contains(r.Cause, "UTF8Encoding") || !meets && r.Status != conform.Passed {
					t.Error(describe(r))
				}
			}
		})
	}
}

func TestStateIsHardlyAnError(t *testing.T) {
	results := checkConsole(t, "", "client-nobody-listens").Results
	if r := results[len(results)-1]; r.Status != conform.Remark {
		t.Error(describe(r))
	}
}
