package drive

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"parley/internal/conform/rig"
)

// Template describes the menu of the course's template, and explains how to describe
// another one.
//
//go:embed template.toml
var Template string

// action is one thing that a user of a chat client does.
type action struct {
	name string
	args []string // placeholders that must be used, in the order of the checks' arguments
	may  []string // placeholders that may be used
	asks string   // the request to a person, with a verb for each of args
}

var actions = []action{
	{name: "connect", may: []string{"{host}", "{port}"}, asks: "choose “connect”"},
	{name: "disconnect", asks: "choose “disconnect”"},
	{name: "login", args: []string{"{name}"}, asks: "choose “log in” and give the name %s"},
	{name: "public", args: []string{"{text}"}, asks: "choose “public message” and type %s"},
	{name: "private", args: []string{"{to}", "{text}"}, asks: "choose “private message”, enter %s as the recipient, and type %s"},
	{name: "inbox", asks: "choose “read the inbox”"},
	{name: "users", asks: "choose “list users”"},
	{name: "joke", asks: "choose “joke”"},
	{name: "quit", asks: "choose “quit”"},
	{name: "start", may: []string{"{host}", "{port}"}}, // before its menu
	{name: questions},
}

// questions is no action. It has pairs: a question that the program asks only sometimes, and the
// reply.
const questions = "questions"

func actionCalled(name string) (action, bool) {
	i := slices.IndexFunc(actions, func(a action) bool { return a.name == name })
	if i < 0 {
		return action{}, false
	}
	return actions[i], true
}

// Keys has the lines to type for each action. They may contain placeholders such as
// {name}.
type Keys map[string][]string

// ParseKeys parses a file such as [Template]. Errors mention it by name.
func ParseKeys(name, text string) (Keys, error) {
	keys := Keys{}
	if _, err := toml.Decode(text, &keys); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if len(keys["connect"]) == 0 {
		return nil, fmt.Errorf("%s: the keys for connect are missing", name)
	}
	for chosen, lines := range keys {
		if err := validate(chosen, lines); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return keys, nil
}

var placeholder = regexp.MustCompile(`\{[a-zA-Z]*\}`)

func validate(name string, lines []string) error {
	a, ok := actionCalled(name)
	if !ok {
		return fmt.Errorf("unknown action %q; choose one of %s", name, strings.Join(actionNames(), ", "))
	}
	if slices.ContainsFunc(lines, func(line string) bool {
		return line == rig.NoEnter || strings.Contains(strings.TrimSuffix(line, rig.NoEnter), rig.NoEnter)
	}) {
		return fmt.Errorf("%s: %s must end a line that has a key", name, rig.NoEnter)
	}
	known := slices.Concat(a.args, a.may)
	all := strings.Join(lines, "\n")
	for _, p := range placeholder.FindAllString(all, -1) {
		switch {
		case p == rig.NoEnter, slices.Contains(known, p):
		case len(known) == 0:
			return fmt.Errorf("%s: unknown placeholder %s; this action has none", name, p)
		default:
			return fmt.Errorf("%s: unknown placeholder %s; use %s", name, p, strings.Join(known, " and "))
		}
	}
	for _, p := range a.args {
		if len(lines) > 0 && !strings.Contains(all, p) {
			return fmt.Errorf("%s: the placeholder %s is missing", name, p)
		}
	}
	if strings.Count(all, "\n") > len(lines)-1 && len(lines) > 0 {
		return fmt.Errorf("%s: a line must not contain a line end; make it two elements", name)
	}
	if name == questions {
		for pair := range slices.Chunk(lines, 2) {
			if len(pair) < 2 || strings.TrimSpace(pair[0]) == "" {
				return fmt.Errorf("%s: %q is not a question with its reply", name, pair)
			}
		}
	}
	return nil
}

func actionNames() []string {
	var names []string
	for _, a := range actions {
		names = append(names, a.name)
	}
	return names
}

// AsksForPort reports whether the menu asks for the port.
func (k Keys) AsksForPort() bool {
	return strings.Contains(strings.Join(slices.Concat(k["start"], k["connect"]), "\n"), "{port}")
}

// reply returns the keys for the question in a line, if there is one.
func (k Keys) reply(line string) (keys string, ok bool) {
	for pair := range slices.Chunk(k[questions], 2) {
		if strings.Contains(line, strings.TrimSpace(pair[0])) {
			return pair[1] + "\n", true
		}
	}
	return "", false
}

// typed returns the keys for an action, with all placeholders replaced.
func (k Keys) typed(name string, args []string, address *strings.Replacer) (keys string, ok bool) {
	a, known := actionCalled(name)
	lines := k[name]
	if !known || len(lines) == 0 || len(args) != len(a.args) {
		return "", false
	}
	var pairs []string
	for i, p := range a.args {
		pairs = append(pairs, p, args[i])
	}
	filledIn := strings.NewReplacer(pairs...)
	var all strings.Builder
	for _, line := range lines {
		if len(a.may) > 0 {
			line = address.Replace(line)
		}
		all.WriteString(filledIn.Replace(line) + "\n")
	}
	return all.String(), true
}
