package catalog

import "parley/proto"

// Number is a rule with numbers in it, and the checks of these numbers.
type Number struct {
	Rule    proto.Rule
	Numbers []string // as they stand in the rule
	Checks  []string // by id
	Note    string   // what the checks do not cover, and why
}

// The reasons for rules without checks.
const (
	webSocket = "The server's tests cover WebSocket, `parley check` does not."
	operator  = "It depends on what an operator does. The server's tests cover it."
	extension = "Extensions belong to parley. The server's tests cover them, `parley check` does not."
)

// Numbers returns all rules with a number, in the order of docs/protocol.md.
func Numbers() []Number {
	return []Number{
		{"P-1", []string{"1300"}, nil, "This is the commands' default; a server may listen anywhere."},
		{"P-2", []string{"10"}, []string{"line-end", "sum-line-end", "client-line-end", "sumclient-line-end"}, ""},
		{
			"P-8",
			[]string{"16,384 bytes", "1 MiB"},
			[]string{"line-too-long", "longest-line-anywhere", "endless-line", "sum-longest-line", "sum-too-long", "client-long-line"},
			"A line's memory is not visible from outside.",
		},
		{
			"P-11",
			[]string{"1 s", "30 s"},
			[]string{
				"name-free-after-close", "name-free-after-reset", "name-free-after-half-a-line", "users-gone-after-close", "users-gone-after-reset",
				"name-free-in-any-state", "given-name-free", "users-gone-without-a-line", "privmsg-to-one-who-left", "msg-count-after-close",
			},
			"In the dialect of the course, within `--timeout`. Clients vanish without a close only if the network fails, so the server's tests cover the 30 s. " +
				"A half-close while much output waits is not checked, because P-71(a) lets a server notice it late. " +
				"The checks try only some states: another client always stays connected, and inboxes are small.",
		},
		{"P-12", []string{"100 ms"}, []string{"member-in-time", "silent-owns-its-name"}, "At most 21 clients connect together, and never to an empty chat. A server that looks for new clients every 150 ms may pass by chance."},
		{"P-15", []string{"1 s"}, []string{"ends-in-order", "browser-with-a-long-path", "sum-ends-in-order"}, "The checks accept about 0.8 to 1.2 s. EOF must come within 0.5 s. Only after a short HTTP request or `game over` do they test that the server reads, and that it waits for a silent client. There they send 72 KiB over loopback, and else a short line. P-10 names no time, so the end after a client's half-close is not timed. A relay on the way must wait as long: socat needs `-t 2`."},
		{"P-17", []string{"4"}, []string{"browser-refused"}, "The check tries one multiple. The server's tests cover HTTP/2."},
		{"P-20", []string{"1"}, []string{"given-name-new"}, "The check covers that numbers increase. The first number is visible only after a restart."},
		{"P-21", []string{"1", "32 characters"}, []string{"name-length", "longest-name-kept", "login-without-name"}, ""},
		{"P-50", []string{"0"}, []string{"msg-count-without-sender"}, ""},
		{"P-54", []string{"1,000", "1 MiB"}, []string{"inbox-limits", "client-inbox-full"}, "In the dialect of the course, ten (`inbox-ten`)."},
		{
			"P-60",
			[]string{"11th", "1 s", "10 s", "11", "10", "150 ms", "10.5 s", "1", "1,000,000", "0"},
			[]string{
				"spam-eleventh-refused", "spam-second", "spam-second-private", "spam-block-ends", "spam-block-not-prolonged", "spam-block-private",
				"spam-steady-talk",
			},
			"The last twentieth of the second or of the block may be missing. The checks do not wait for the end of a second block, but read its N. The server's tests cover its settings.",
		},
		{"P-61", []string{"1", "10"}, []string{"spam-block-not-prolonged"}, "N must be exact in the last quarter of the block; at first, 1 to 10 will do."},
		{
			"P-70",
			[]string{"1 hour"},
			[]string{"silence-allowed", "silence-anywhere", "sum-silence-allowed"},
			"The checks wait for 6 s, the warm-up's only after a whole request. The server's tests cover the hour with a simulated clock.",
		},
		{
			"P-71",
			[]string{"64 KiB", "1 MiB", "10 s", "128 KiB", "3", "3 s", "1 KiB", "256 KiB", "32 KiB", "64 MiB", "15 s", "1 s"},
			[]string{"silent-reader-stalls-nobody", "silent-reader-disconnected", "late-reader-loses-nothing", "outbox-limit", "write-timeout", "sum-write-timeout"},
			"The checks send 8 MiB, not 64. They accept 0.75 to 1.5 MiB for 1 MiB, and 9.5 to 15 s for 10 s (more if the server is slow). " +
				"The 10 s are checked only in sync mode. A warm-up server may take 20 s to close. " +
				"Buffers on the way hide 64 KiB and 128 KiB, and whether each taken byte restarts the timeout. " +
				"Large buffers also hide when `recipient busy` is due, and whether a block counts for the 1 MiB. " +
				"The server's tests cover those, and a congestion. " +
				"On Linux's loopback, buffers hold all that waits for the late reader. So that check misses blocking and partial writes.",
		},
		{"P-72", []string{"64"}, nil, operator},
		{"P-73", []string{"0", "6 s", "0.25 s"}, nil, "A check would have to stop a server that others may use. The server's tests cover it."},
		{"P-74", []string{"1008"}, nil, "A check would have to fill the memory of a server that others may use. The server's tests cover it."},
		{"P-75", []string{"403", "200 characters"}, nil, operator},
		{"P-76", []string{"10 s", "128 bytes"}, nil, operator},
		{"P-90", []string{"16 KiB"}, nil, webSocket},
		{"P-91", []string{"403", "1002", "1003", "1007", "1001", "1008", "1013", "4003", "4009", "20 s", "10 s"}, nil, webSocket},
		{"X-2", []string{"1", "2^53−1", "1970", "24 bytes", "0"}, nil, extension},
		{"X-4", []string{"0", "8 s"}, nil, extension},
		{"X-5", []string{"100", "1,000", "0"}, nil, extension},
		{"X-6", []string{"1 MiB", "0"}, nil, extension},
		{"X-8", []string{"0"}, nil, extension},
		{"X-10", []string{"100", "32", "20,000", "5 s", "0.5 s", "64 KiB"}, nil, extension},
		{"X-12", []string{"16", "256"}, nil, operator},
		{"X-13", []string{"30 s"}, nil, "The server's tests cover it with a simulated clock."},
	}
}
