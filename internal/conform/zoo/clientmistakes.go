package zoo

import (
	"parley/proto"
)

var clientFlaws = []flaw{
	// Lines.
	{"client-one-read-one-line", proto.P6, "client-segments", "takes the result of one recv() for one answer"},
	{"client-writes-crlf", proto.P2, "client-line-end", "ends its commands with CR LF"},
	{"client-writes-two-newlines", proto.P5, "client-no-empty-lines", "ends its commands with two newlines"},
	{"client-adds-a-space", proto.P13, "client-bare-commands", "adds a space after a command without arguments"},
	{"client-appends-null", proto.P41, "client-sync", "sends null as the argument of a command that has none"},
	{"client-writes-a-nul", proto.P22, "client-login", "also sends the NUL at the end of each C string"},
	{"client-buffer-of-20", proto.P24, "client-login-refused", "reads at most 20 bytes of an answer, and takes the rest for the next one"},
	{"client-buffer-of-100", proto.P8, "client-users-many", "stores 100 bytes of a line and drops the rest"},
	{"client-line-limit", proto.P8, "client-long-line", "reads lines of up to 64 KiB, as Go's Scanner does"},
	{"client-decodes-each-segment", proto.P9, "client-utf8-cut", "decodes each segment separately, and crashes if a UTF-8 character was split"},
	{"client-writes-latin1", proto.P9, "client-public-utf8", "encodes typed text as Latin-1"},
	{"client-writes-small-letters", proto.P50, "client-public", "converts typed text to small letters"},
	{"client-reads-latin1", proto.P9, "client-inbox-utf8", "decodes received text as Latin-1"},
	{"client-reads-on-at-the-end", proto.P7, "client-cut-off", "reads forever if the server closes the connection in the middle of a line"},
	{"client-uses-null", proto.P15, "client-eof-as-answer", "crashes if it reads EOF at the beginning of a line"},
	{"client-dies-with-the-connection", proto.P7, "client-cut-off", "ends when the server closes the connection"},

	// Connections.
	{"client-dies-without-server", proto.P1, "client-nobody-listens", "ends if no server is running"},
	{"client-dies-while-connecting", proto.P1, "client-nobody-listens", "shows that it is connecting, and ends if no server is running"},
	{"client-hides-a-failed-connection", proto.P1, "client-nobody-listens", "returns to its menu without a word if no server is running"},
	{"client-connects-once", proto.P11, "client-reconnect", "cannot connect a second time"},
	{"client-keeps-the-socket", proto.P11, "client-disconnect", "shows that it has disconnected, but leaves the socket open"},
	{"client-says-quit", proto.P11, "client-disconnect", "sends quit before it disconnects"},
	{"client-without-a-way-out", proto.P11, "client-quit", "does not end when the user quits"},
	{"client-misses-the-end", proto.P15, "client-server-closes", "stays connected forever if the server closes the connection while the menu waits"},

	// Modes.
	{"client-without-sync", proto.P41, "client-sync", "does not send sync"},
	{"client-sends-async-for-sync", proto.P41, "client-sync", "sends async instead of sync"},
	{"client-forgets-the-newline", proto.P41, "client-sync", "sends its commands without a newline"},
	{"client-sync-without-newline", proto.P41, "client-sync", "sends only sync without a newline"},
	{"client-forgets-to-flush", proto.P41, "client-sync", "writes its commands to a buffer, and does not flush it"},
	{"client-asks-for-help-first", proto.P41, "client-sync", "sends help before sync"},
	{"client-writes-utf16", proto.P41, "client-sync", "encodes its commands as UTF-16"},
	{"client-writes-lengths", proto.P41, "client-sync", "sends the length of each command before it"},
	{"client-trusts-modeok", proto.P41, "client-modeok", "accepts any answer to sync as modeok"},
	{"client-takes-a-message-for-modeok", proto.P44, "client-before-modeok", "takes a message before modeok for the answer to sync"},

	// Commands.
	{"client-forgets-the-typed-newline", proto.P22, "client-login", "leaves the end of a typed choice unread, takes it for the name, and then the name for a choice, which ends it"},
	{"client-shouts-login", proto.P22, "client-login", "sends LOGIN instead of login"},
	{"client-logs-in-twice", proto.P22, "client-login", "sends login twice"},
	{"client-trusts-loginok", proto.P24, "client-login-refused", "accepts any answer to login as loginok"},
	{"client-keeps-the-reason", proto.P24, "client-login-refused", "does not show why a login was refused"},
	{"client-hangs-when-late", proto.P43, "client-late-answer", "hangs when an answer takes longer than 300 ms"},
	{"client-dies-at-cmderr", proto.P30, "client-cmderr", "ends when the server does not support a command"},
	{"client-sends-the-first-word", proto.P50, "client-public", "truncates typed text at the first space"},
	{"client-trusts-msgok", proto.P61, "client-public-refused", "accepts any answer to a public message as msgok"},
	{"client-forgets-msgok", proto.P61, "client-public-refused", "does not read the answer to a public message, and takes it for the next answer"},
	{"client-waits-after-msgerr", proto.P61, "client-public-refused", "waits for a second line after msgerr"},
	{"client-swaps-name-and-text", proto.P51, "client-private", "sends the text of a private message before the recipient"},
	{"client-sends-priv", proto.P51, "client-private", "sends priv instead of privmsg"},
	{"client-trusts-private-msgok", proto.P52, "client-private-refused", "accepts any answer to a private message as msgok"},
	{"client-dies-of-its-error", proto.P52, "client-private-refused", "crashes while it reports that a private message was refused"},
	{"client-loses-the-last-name", proto.P55, "client-users", "does not show the last name in the list of users"},
	{"client-asks-for-messages", proto.P53, "client-inbox", "sends messages instead of inbox"},
	{"client-reads-one-line-of-the-inbox", proto.P53, "client-inbox", "reads only the first line of the inbox"},
	{"client-shows-the-first-word", proto.P53, "client-inbox", "splits each message at its spaces, and shows only the first word of the text"},
	{"client-hides-senders", proto.P53, "client-inbox", "does not show who has sent a message"},
	{"client-reads-a-line-more", proto.P53, "client-inbox", "reads one line more than the inbox has"},
	{"client-reads-a-line-first", proto.P53, "client-inbox-empty", "reads a line although the inbox is empty"},
	{"client-reads-ten-messages", proto.P53, "client-inbox-hundred", "reads at most ten messages of the inbox"},
	{"client-reads-500-messages", proto.P54, "client-inbox-full", "reads at most 500 messages of the inbox"},
	{"client-swallows-words", proto.P53, "client-inbox-words", "removes the words msg, priv and joke from texts"},
	{"client-shows-all-alike", proto.P53, "client-inbox-kinds", "shows private messages as public ones"},
	{"client-tells-half-a-joke", proto.P57, "client-joke", "shows a joke only up to the question mark"},

	// Asynchronous clients.
	{"client-thread-waits-for-the-user", proto.P40, "client-async-typing", "has a thread that shows no messages while its user types"},
	{"client-thread-waits-for-a-choice", proto.P40, "client-async-typing", "has a thread that collects messages, and shows them after the user's next choice"},
	{"client-thread-answers-with-messages", proto.P43, "client-async-answer", "has a thread, and takes a message for the answer to a command"},
	{"client-thread-drops-messages", proto.P82, "client-async-waiting", "has a thread that drops messages while it waits for an answer"},
	{"client-thread-keeps-its-reader", proto.P40, "client-async-reconnect", "has a thread that reads from the first connection, also after connecting again"},
}

// clientVariants have no mistake.
var clientVariants = []flaw{
	{name: "client-with-one-prompt", about: "asks for the recipient and the text of a private message in one prompt"},
	{name: "client-asks-where-first", about: "asks for host and port before it shows its menu"},
	{name: "client-skips-empty-lines", about: "skips empty lines from the server"},
	{name: "client-in-colour", about: "prints colours"},
	{name: "client-marks-with-colour", about: "shows private messages in another colour"},
	{name: "client-thread", about: "has a thread that shows messages as they come, and no sync mode"},
	{name: "client-empties-the-inbox", about: "repeats inbox until the inbox is empty"},
	{name: "client-looks-around", about: "sends help after sync and login, and users before a private message"},
	{name: "client-sends-sync-and-a-space", about: "sends sync with a space after it"},
	{name: "client-asks-again", about: "asks for another name after a refused login"},
	{name: "client-in-norwegian", about: "shows errors in its own words"},
	{name: "client-without-joke", about: "has no joke, so that quit moves up in its menu"},
	{name: "client-with-a-bare-prompt", about: "shows a prompt instead of a menu, and nothing after a success"},
	{name: "client-reads-bytes", about: "reads one byte at a time"},
}
