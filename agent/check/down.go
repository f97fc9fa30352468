package check

import (
	"errors"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
)

// downError is the result of a service that does not run. Unlike a stoppedError, it proves nothing about a database's role.
type downError struct{ error }

// isDown reports whether a failure is one that no overload explains.
func isDown(err error) bool {
	// Only its output shows why a program has failed.
	if exit, exited := errors.AsType[*sandbox.ExitError](err); exited {
		return strings.Contains(strings.ToLower(exit.Line), syscall.ECONNREFUSED.Error())
	}

	_, down := errors.AsType[downError](err)
	return down || isStopped(err) || errors.Is(err, syscall.ECONNREFUSED)
}
