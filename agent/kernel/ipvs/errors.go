package ipvs

import (
	"errors"
	"io/fs"
	"syscall"
)

// ErrUnavailable is returned by every call if the kernel has no IPVS. The next call detects a module that has been loaded
// since.
var ErrUnavailable = errors.New("this kernel has no IPVS: load its module (modprobe ip_vs)")

// forbiddenHint explains a read that the kernel denies. IPVS checks the capability in the host's user namespace, so root in an
// unprivileged container may manage addresses but not even read the table.
const forbiddenHint = "IPVS requires CAP_NET_ADMIN on the host, which an unprivileged container cannot have: " +
	"grant the capability, or run virtual servers in a VM or a privileged container"

// Unusable reports whether an error means that this process cannot use IPVS at all, because it is missing or forbidden. A
// forbidden table may still have services.
func Unusable(err error) bool {
	if _, ofOperation := errors.AsType[*Error](err); ofOperation {
		return false
	}

	// A file that may not be opened shows nothing about the permission to use IPVS.
	_, ofFile := errors.AsType[*fs.PathError](err)
	forbidden := errors.Is(err, fs.ErrPermission) && !ofFile
	return forbidden || errors.Is(err, ErrUnavailable)
}

// Error is an operation that failed, with the kernel's error. That is only an errno, which can have several causes.
type Error struct {
	Op  Op
	Err error
	// Hint is the likely cause and its fix, or empty.
	Hint string
}

func newError(op Op, err error) *Error { return &Error{Op: op, Err: err, Hint: hint(op, err)} }

// Error returns the operation, the kernel's error and the hint.
func (e *Error) Error() string {
	s := e.Op.description() + ": " + e.Err.Error()
	if e.Hint != "" {
		s += ": " + e.Hint
	}
	return s
}

// Unwrap returns the kernel's error, usually a syscall.Errno.
func (e *Error) Unwrap() error { return e.Err }

// hint explains the error numbers of net/netfilter/ipvs/ip_vs_ctl.c.
func hint(op Op, err error) string {
	service := op.Action == AddService || op.Action == EditService

	switch {
	case errors.Is(err, syscall.EPERM):
		return "changing the table requires CAP_NET_ADMIN in the network namespace"
	case service && errors.Is(err, syscall.ENOENT):
		s := "scheduler \"" + op.Options.Scheduler + "\" is not in this kernel (modprobe ip_vs_" + op.Options.Scheduler + ")"
		if engine := op.Options.Persistence.Engine; engine != "" {
			s += ", or persistence engine \"" + engine + "\" is not (modprobe ip_vs_pe_" + engine + ")"
		}
		return s
	case service && errors.Is(err, syscall.EAFNOSUPPORT):
		return "this kernel's IPVS has no IPv6"
	case errors.Is(err, syscall.ESRCH):
		return "the service is not in the table"
	case errors.Is(err, syscall.ENOENT):
		return "the destination is not in the table"
	case errors.Is(err, syscall.ERANGE):
		return "the weight must be 0 to 2147483647, and the lower threshold must not exceed the upper one"
	case !service && errors.Is(err, syscall.EINVAL):
		return destinationHint(op)
	}
	return ""
}

func destinationHint(op Op) string {
	if op.Service.Family() != familyOf(op.Server.Addr()) {
		return "a destination of another address family requires a tunnel, and cannot be used with connection sync"
	}
	if op.Destination.Tunnel.Type == GUE && op.Destination.Tunnel.Port == 0 {
		return "a tunnel of type gue requires a port"
	}
	return "the kernel accepts the address as neither local nor unicast; is the loopback interface up?"
}
