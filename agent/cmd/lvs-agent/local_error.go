package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
)

// localError is a failure to reach the agent on this host, with a cause that the network error does not show.
type localError struct {
	// denied means that the user lacks access. Otherwise, no agent is running.
	denied bool
	err    error
}

func (e *localError) Unwrap() error { return e.err }

func (e *localError) Error() string {
	if e.denied {
		return e.cause() + ": run the command with sudo, or set --endpoint, --ca-cert-file and LVS_TOKEN"
	}
	return e.cause() + ": check systemctl status lvs-agent"
}

func (e *localError) cause() string {
	// The client's own error guesses at the cause.
	evidence := e.err
	if errno, is := errors.AsType[syscall.Errno](e.err); is {
		evidence = errno
	}
	if path, is := errors.AsType[*fs.PathError](e.err); is {
		evidence = path
	}

	if e.denied {
		return fmt.Sprintf("only root can query the agent on this host (%v)", evidence)
	}
	return fmt.Sprintf("the agent is not running on this host (%v)", evidence)
}

// explainLocal returns a localError for an error of the local agent's socket or port, if it has one of those causes.
func explainLocal(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return &localError{denied: true, err: err}
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return &localError{err: err}
	}
	return err
}

// asStatus gives a localError the three lines with which a status begins. file is the agent's configuration.
func asStatus(err error, file string) error {
	local, is := errors.AsType[*localError](err)
	if !is {
		return err
	}

	headline, command := "it is unknown whether clients are served", "sudo lvs-agent status --cluster"
	switch {
	case !local.denied:
		headline, command = headline+": only another director can report that", "systemctl status lvs-agent"
		if usesSudo() {
			command = "sudo " + command
		}
	case file != defaultConfigFile:
		command += " --config '" + strings.ReplaceAll(file, "'", `'\''`) + "'"
	}
	return fmt.Errorf("%s\nCAUSE: %s\nNEXT: on this host, run: %s", headline, local.cause(), command)
}

// usesSudo reports whether the operator's shell is not root's. A host with a root login may lack sudo.
func usesSudo() bool { return os.Geteuid() != 0 || os.Getenv("SUDO_USER") != "" }
