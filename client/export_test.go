package client

// For tests of the package from outside.
const (
	MaxUnanswered = maxUnanswered
	MessageCost   = messageCost
)

// SendToken is the part of Dial that follows the connection.
var SendToken = (*Client).sendToken
