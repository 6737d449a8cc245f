package session

// Reason is the reason why a session ended: a field of the log and a label of the
// metric. Each session has exactly one, the first.
type Reason uint32

// The reasons. A running session has the zero Reason.
const (
	Running     Reason = iota
	Left               // the peer ended its stream (P-10)
	Lost               // the connection broke
	Idle               // the peer sent nothing for too long (P-70)
	SlowReader         // the peer read too slowly (P-71)
	HTTP               // a browser sent an HTTP request (P-17)
	TLSHello           // a TLS client connected to the plain port (P-17)
	TURNRequest        // a browser took the port for a relay or a peer of WebRTC (P-17)
	Stopping           // the server stops (P-73)
	NameLost           // another server of the cluster has given the name to somebody else
	OverMemory         // the memory limit was passed, and this peer held most (P-74)
	Kicked             // the operator ended the connection (P-75)
	Banned             // the operator excludes the name or the address (P-75)
	NoToken            // the peer presented no valid access token
	ServerFull         // there was no place for the connection, so it had no session (P-72)
	GameOver           // the client of the warm-up ended it (S-3)
	numReasons
)

var reasonNames = [numReasons]string{
	Running:     "running",
	Left:        "left",
	Lost:        "connection_lost",
	Idle:        "idle",
	SlowReader:  "slow_reader",
	HTTP:        "http_request",
	TLSHello:    "tls_hello",
	TURNRequest: "turn_request",
	Stopping:    "server_stopping",
	NameLost:    "name_lost",
	OverMemory:  "memory_limit",
	Kicked:      "kicked",
	Banned:      "banned",
	NoToken:     "no_token",
	ServerFull:  "server_full",
	GameOver:    "game_over",
}

// String returns the reason in snake_case.
func (r Reason) String() string { return reasonNames[r] }

// Reasons returns the reasons with which a chat session can end.
func Reasons() []Reason {
	var all []Reason
	for r := Left; r < ServerFull; r++ {
		all = append(all, r)
	}
	return all
}
