package sandbox

import (
	"cmp"
	"errors"
	"slices"
	"strings"
)

// Call is one of several argument lists that a Grant allows.
type Call struct {
	// Arguments must not be nil. An empty list allows the program without arguments.
	Arguments []string
	// User and Capabilities override those of the Grant if they are set.
	User         string
	Capabilities []string
}

// checkCalls reports why the calls of a grant are ambiguous.
func (g Grant) checkCalls() error {
	if len(g.Calls) > 0 && g.Arguments != nil {
		return errors.New("it has both arguments and allow blocks: move arguments into an allow block")
	}

	for i, call := range g.Calls {
		if call.Arguments == nil {
			return errors.New("an allow block has no argument list: write arguments = [] to allow a command without arguments")
		}
		hasSameArguments := func(other Call) bool { return slices.Equal(other.Arguments, call.Arguments) }
		if slices.ContainsFunc(g.Calls[:i], hasSameArguments) {
			return errors.New("two allow blocks have the same arguments: remove one")
		}
	}
	return nil
}

// perCall returns a grant without Calls for each call, or the grant itself if it has none.
func (g Grant) perCall() []Grant {
	if len(g.Calls) == 0 {
		return []Grant{g}
	}

	all := make([]Grant, len(g.Calls))
	for i, call := range g.Calls {
		one := g
		one.Calls = nil
		one.Arguments = call.Arguments
		one.User = cmp.Or(call.User, g.User)
		if call.Capabilities != nil {
			one.Capabilities = call.Capabilities
		}
		all[i] = one
	}
	return all
}

// forArguments returns the grant that applies to a command with these arguments, or why none does.
func (g Grant) forArguments(arguments []string) (Grant, error) {
	for _, one := range g.perCall() {
		if one.Arguments == nil || slices.Equal(one.Arguments, arguments) {
			return one, nil
		}
	}

	// The allowed arguments may have a password, and readers get this error.
	return Grant{}, errors.New("the command's arguments are not allowed: use those that arguments or an allow block lists there")
}

func hclList(words []string) string { return "[" + strings.Join(quoted(words), ", ") + "]" }
