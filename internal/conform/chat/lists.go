package chat

import (
	"fmt"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// lists has the checks of the list of users.
var lists = []*conform.Check{
	{
		ID: "users", Rule: proto.P55, Step: listFrom, Points: 1, Wave: 3,
		Title:      "`users` is answered with `users` and every name once, including the client's own",
		Hint:       "Send one line: the word `users`, then a space and a name for each client.",
		TestServer: users,
	},
	{
		ID: "users-anonymous", Rule: proto.P55, Also: []proto.Rule{proto.P12, proto.P20}, Step: listFrom, Points: 1,
		Title:      "`users` also lists the given names of clients that have not logged in",
		Hint:       "Add a client to the collection when you accept it, not at its login.",
		Needs:      []string{"users", "msg-reaches-others"},
		TestServer: usersAnonymous,
	},
	{
		ID: "users-order", Rule: proto.P55, Step: listFrom, Points: 1,
		Title:      "`users` lists names in the order in which the clients connected",
		Hint:       "Store the clients in a list, because a map has no order.",
		Needs:      []string{"users"},
		TestServer: usersOrder,
	},
	{
		ID: "users-rename", Rule: proto.P55, Also: []proto.Rule{proto.P22, proto.P84}, Step: listFrom, Points: 1,
		Title:      "After a second login, `users` has the new name in the place of the old one",
		Hint:       "Change the name in the client's object. Do not remove the client and add it again.",
		Needs:      []string{"users"},
		TestServer: usersRename,
	},
	{
		ID: "users-gone-after-close", Rule: proto.P11, Also: []proto.Rule{proto.P55}, Phase: conform.Alone, Step: leavesFrom, Points: 2,
		Title:      "After a client has closed its connection, `users` no longer lists it",
		Hint:       "When a read returns EOF, remove the client from the collection, whether it has logged in or not.",
		Needs:      []string{"users"},
		TestServer: usersGoneAfterClose,
	},
	{
		ID: "users-gone-after-reset", Rule: proto.P11, Also: []proto.Rule{proto.P55}, Phase: conform.Last, Step: leavesFrom, Points: 1,
		Title: "After a connection is reset in the middle of a line, `users` no longer lists the client",
		Hint:  "A read error ends a client's thread just as EOF does. Remove the client from the collection in `finally`.",
		Needs: []string{"users"},
		TestServer: func(t *conform.ServerT) {
			usersGone(t, func(p *conform.Peer) {
				p.SendParts("msg never " + t.Name("sent"))
				p.LetRead() // Node takes a reset that comes with data for an ordinary end
				p.Reset()
			})
		},
	},
	{
		ID: "users-gone-without-a-line", Rule: proto.P11, Also: []proto.Rule{proto.P55}, Phase: conform.Last, Step: leavesFrom, Points: 1, Strict: true,
		Title:      "`users` no longer lists a client that has left without a login or any other command",
		Hint:       "Remove every client whose stream has ended, whether it has logged in or not. Also do that if the server ends it.",
		Needs:      []string{"users-gone-after-close", "users-gone-after-reset", "users-anonymous", "member-before-speaking"},
		TestServer: usersGoneWithoutALine,
	},
}

var nameList = conform.Matching(`users( \S+)+`, "`users` and the names, each after one space")

// namesAsked returns the names that p gets for `users`.
func namesAsked(p *conform.Peer) []string {
	p.Send("users")
	return strings.Fields(p.Expect(nameList))[1:]
}

// listed fails the check unless each name is in the list exactly once.
func listed(t *conform.ServerT, list []string, names ...string) {
	for _, name := range names {
		n := 0
		for _, in := range list {
			if in == name {
				n++
			}
		}
		if n != 1 {
			t.Fail(conform.WrongLine, fmt.Sprintf("the name %s once in the list", conform.Quote(name)), "it was there %d times: %q", n, list)
		}
	}
}

// unendedList is the lesson of users. Other checks cannot overlook that mistake: a message that follows
// would continue the last name.
const unendedList = "no newline after the list"

func users(t *conform.ServerT) {
	peers := members(t, "alice", "bob")
	want := nameList.Because(func(got string) string {
		if !nameList.Is(tidyList(got)) {
			return ""
		}
		t.Overlook(conform.Habit{Says: "the extra spaces in the answer to `users`", Read: tidyList})
		return "it sends a space too many, for example after the last name"
	}).IfMissing(func(part string) string {
		if !nameList.Is(tidyList(part)) {
			return ""
		}
		t.Learn(unendedList)
		return oneUnended
	})
	for _, p := range peers {
		p.Send("users")
		line := p.Expect(want)
		list := strings.Fields(line)[1:]
		if strings.Contains(line, peers[0].Name+",") {
			t.Overlook(conform.Habit{Says: "the commas in the answer to `users`", Read: tidyList})
			t.FailBecause("it separates the names with commas", conform.WrongLine, "only spaces between the names", "%s got %q", p.Who, list)
		}
		listed(t, list, peers[0].Name, peers[1].Name)
		noTrailer(t, p, "users", line)
	}
}

// cutUsers runs alone and after each repeat of users, because any message or notice may end the list.
func cutUsers(t *conform.ServerT) {
	if t.Learned("users") == unendedList {
		t.Unmet("it requires a newline after the list: see users")
	}
	splitCommand(t, "users", t.Connect)
}

// tidyList separates the names in an answer to `users` by single spaces. It changes no other line.
func tidyList(line string) string {
	if !strings.HasPrefix(line, "users ") {
		return line
	}
	return strings.Join(strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == ',' }), " ")
}

func usersAnonymous(t *conform.ServerT) {
	alice, bob := member(t, "alice"), t.Connect("bob")
	text := t.Text("what is my name?")
	publish(t, bob, text)
	given := heardPublicly(t, alice, text)
	t.Note("Bob has not logged in. His given name is %s.", given)
	listed(t, namesAsked(alice), alice.Name, given)
}

// mine returns the elements of the list that are in names.
func mine(list []string, names ...string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(name string) bool { return !slices.Contains(names, name) })
}

// inOrder fails the check unless the names are in the list in this order. The assignment
// does not define one.
func inOrder(t *conform.ServerT, list []string, names ...string) {
	listed(t, list, names...)
	got := mine(list, names...)
	switch {
	case slices.Equal(got, names):
	case t.Course():
		t.Remark("the order of the names is %q; parley lists them in the order of connecting, %q", got, names)
	default:
		t.Fail(conform.WrongLine, fmt.Sprintf("the names in the order of connecting, %q", names), "their order is %q", got)
	}
}

func usersOrder(t *conform.ServerT) {
	peers := room(t, "first", "second", "third", "fourth")
	t.Note("They log in in another order than they connected in.")
	for _, i := range []int{2, 0, 3, 1} {
		peers[i].Send("login " + peers[i].Name)
		if got := answer(t, peers[i]); got != "loginok" {
			t.Unmet("it requires a login, which failed: see the checks of P-22")
		}
	}
	inOrder(t, namesAsked(peers[3]), peers[0].Name, peers[1].Name, peers[2].Name, peers[3].Name)
}

func usersRename(t *conform.ServerT) {
	peers := members(t, "alice", "bob", "carol")
	alice, bob, carol, newName := peers[0], peers[1], peers[2], t.Name("robert")
	bob.Send("login " + newName)
	if got := answer(t, bob); got != "loginok" {
		t.Unmet("it requires a second login, which was answered with %s: see the checks of P-22", conform.Quote(got+"\n"))
	}
	list := namesAsked(alice)
	if slices.Contains(list, bob.Name) {
		t.Fail(conform.WrongLine, fmt.Sprintf("%s not to be in the list any more", conform.Quote(bob.Name)), "the list is %q", list)
	}
	inOrder(t, list, alice.Name, newName, carol.Name)
}

func usersGoneAfterClose(t *conform.ServerT) {
	alice := usersGone(t, (*conform.Peer).Close)
	if !t.Course() {
		return // users-gone-without-a-line and given-name-free cover the rest
	}
	t.Note("The next client leaves without a login.")
	before := namesAsked(alice)
	guest := t.Connect("carol")
	alice.Send("users")
	line, _ := alice.Line(t.Timeout())
	if guest.Close(); !nameList.Is(line) {
		alice.Ignore() // users-anonymous covers a list that lacks a guest, or that a guest breaks
	} else if fresh := newNames(strings.Fields(line)[1:], before); len(fresh) == 1 {
		awaitGone(t, alice, guest, fresh[0])
	}
}

// newNames removes the names of an earlier list from a list.
func newNames(list, before []string) []string {
	known := make(map[string]bool)
	for _, name := range before {
		known[name] = true
	}
	return slices.DeleteFunc(list, func(name string) bool { return known[name] })
}

// usersGone lets bob leave after his login, and returns the client that stays.
func usersGone(t *conform.ServerT, leave func(*conform.Peer)) *conform.Peer {
	peers := members(t, "alice", "bob")
	alice, bob := peers[0], peers[1]
	alice.PassOver(isMessage)
	if !slices.Contains(namesAsked(alice), bob.Name) {
		t.Unmet("it requires a list that contains bob while he is connected: see the checks of P-55")
	}
	leave(bob)
	awaitGone(t, alice, bob, bob.Name)
	t.Survives()
	return alice
}

// awaitGone lets alice ask for the list until it lacks the name of the client that has left.
func awaitGone(t *conform.ServerT, alice, left *conform.Peer, name string) {
	for range t.Attempts(left.Who+" to leave the list", afterLeaving(t)) {
		if !slices.Contains(namesAsked(alice), name) {
			return
		}
	}
	t.Fail(conform.WrongLine, fmt.Sprintf("%s not to be in the list any more", conform.Quote(name)),
		"it was still there %v after %s's connection had ended", afterLeaving(t), left.Who)
}

func usersGoneWithoutALine(t *conform.ServerT) {
	alice := member(t, "alice")
	alice.PassOver(isMessage)
	leavesWithoutALine(t, alice, "bob", (*conform.Peer).Close)
	t.Note("The next client is a browser, so the server may end the connection first (P-17).")
	leavesWithoutALine(t, alice, "robert", func(p *conform.Peer) {
		p.TrySend("GET / HTTP/1.1\r\n")
		p.Line(conform.Silence) // browser-refused covers the answer
		p.Leave()
	})
	t.Note("The next client resets its connection.")
	leavesWithoutALine(t, alice, "bobby", (*conform.Peer).Reset)
}

// leavesWithoutALine returns the client's name. It finds that by comparing lists, because the client must send nothing.
func leavesWithoutALine(t *conform.ServerT, alice *conform.Peer, who string, leave func(*conform.Peer)) string {
	for round := range rounds {
		before := namesAsked(alice)
		bob := t.Dial(fmt.Sprint(who, round+1))
		awaitMember(t, alice, bob) // until then, the only new name may be that of a stranger
		fresh := newNames(namesAsked(alice), before)
		leave(bob)
		if len(fresh) == 1 {
			awaitGone(t, alice, bob, fresh[0])
			return fresh[0]
		}
		t.Note("The new names in the list are %q, so this is repeated.", fresh)
	}
	t.Skip("it requires the name of bob, but he was never the only new client in the list")
	return ""
}

// awaitMember lets alice publish messages until one reaches bob.
func awaitMember(t *conform.ServerT, alice, bob *conform.Peer) {
	for range t.Attempts("a message to reach "+bob.Who, t.Timeout()) {
		publish(t, alice, t.Text("who is there?"))
		if _, ok := bob.Line(conform.Poll); ok {
			bob.Ignore()
			return
		}
	}
	t.Unmet("it requires that public messages reach a silent client: see member-before-speaking")
}
