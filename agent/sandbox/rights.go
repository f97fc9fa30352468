package sandbox

import (
	"strings"

	"golang.org/x/sys/unix"
)

// rights are the user and the capabilities that a program runs with. Programs with the same privileges share a supervisor.
type rights struct {
	as           *account // nil is the agent's own user
	capabilities capabilities
	onHost       bool // outside the sandbox, where capabilities does not apply
}

// String formats the privileges for a message, such as "as nobody, without capabilities".
func (r rights) String() string {
	text := "as " + r.as.String()
	switch {
	case r.onHost:
		return text + ", in the host's environment"
	case r.capabilities == 0:
		return text + ", without capabilities"
	case r.isRoot() && r.capabilities == permittedCapabilities():
		return text + ", with the service's capabilities"
	}
	return text + ", with " + strings.Join(r.capabilities.names(), ", ")
}

func (r rights) isRoot() bool {
	if r.as == nil {
		return unix.Geteuid() == 0
	}
	return r.as.uid == 0
}
