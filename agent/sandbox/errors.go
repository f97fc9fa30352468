package sandbox

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrSupervisorLost is the cause of a StartError when the process that runs programs exited or stopped responding.
var ErrSupervisorLost = errors.New("the program supervisor was lost")

// StartError is the error of a program that did not start.
type StartError struct {
	reason string
	cause  error
}

// Error describes what is missing, and how to fix it.
func (e *StartError) Error() string { return e.reason }

// Unwrap returns the underlying error, such as a system error number, or nil.
func (e *StartError) Unwrap() error { return e.cause }

// ExitError is the error of a program that did not exit with status 0.
type ExitError struct {
	// Status is the exit status from 1 to 255, or -1 if a signal terminated the program.
	Status int
	// Line is the last meaningful line of its output, without control characters.
	Line string
	// Output is the end of its output.
	Output string
	// Remedy describes the limit that the program hit or the privilege that it lacked, and the fix. It is "" if the cause is
	// unknown.
	Remedy string

	how  string // "exit status 1", "signal: segmentation fault"
	with rights
}

// Error returns how the program exited, its last line, its user, and the remedy.
func (e *ExitError) Error() string { return describeFailure(e.how, e.Line, e.with, e.Remedy) }

// MaySignalOthers reports whether the program was allowed to signal the processes of other users.
func (e *ExitError) MaySignalOthers() bool { return e.with.capabilities.has(unix.CAP_KILL) }

// EndedError is the error of a program that was killed because its context was canceled.
type EndedError struct {
	// Cause is the context's cause.
	Cause error
	// Line is as in ExitError.
	Line string

	with rights
}

// Error returns why the program was killed, its last line, and its user.
func (e *EndedError) Error() string { return describeFailure(e.Cause.Error(), e.Line, e.with, "") }

// Unwrap returns the cause.
func (e *EndedError) Unwrap() error { return e.Cause }

// EditOutput changes the line of a program's output that an error quotes, if it has one.
func EditOutput(err error, edit func(line string) string) {
	if exit, ok := errors.AsType[*ExitError](err); ok {
		exit.Line = edit(exit.Line)
	}
	if ended, ok := errors.AsType[*EndedError](err); ok {
		ended.Line = edit(ended.Line)
	}
}

// LeftoverError is the error of a program that exited with status 0, but left background processes running.
type LeftoverError struct {
	// Names are the names of the processes, which were killed.
	Names []string

	with rights
}

// Error lists the processes, and explains how to start a long-running one.
func (e *LeftoverError) Error() string {
	return describeFailure("killed the processes that it left running: "+strings.Join(e.Names, ", "), "", e.with,
		"start a process that must outlive the script with systemctl start or systemd-run")
}

// describeFailure returns one line. It includes the privileges, because missing ones surprise users who have tested a
// program as root.
func describeFailure(how, line string, with rights, remedy string) string {
	if line != "" {
		how += ": " + line
	}
	if remedy != "" {
		remedy = "; " + remedy
	}
	return fmt.Sprintf("%s (run %s%s)", how, with, remedy)
}

// result returns the error of a run, or nil.
func (a response) result(file string, with rights) error {
	switch {
	case a.Unstarted != "":
		return a.startError(file, with.as)
	case a.Lost != "":
		return errors.New(a.Lost)
	case a.Exit != nil:
		return &ExitError{
			Status: a.Exit.Status,
			Line:   a.Line,
			Output: a.Exit.Output,
			Remedy: a.Exit.Remedy,
			how:    a.Exit.How,
			with:   with,
		}
	case a.Leftovers != nil:
		return &LeftoverError{a.Leftovers, with}
	}
	return nil
}

// startError returns why a program did not start.
func (a response) startError(file string, as *account) error {
	switch a.Errno {
	case unix.ENOEXEC:
		return &StartError{
			reason: fmt.Sprintf(
				"%s is neither an executable for this host nor a script: begin it with a line such as #!/bin/sh",
				file,
			),
		}
	case unix.ENOENT:
		return &StartError{reason: file + ": the interpreter in its first line does not exist on this director"}
	case unix.EACCES:
		if as != nil {
			return &StartError{
				reason: fmt.Sprintf(
					"%s cannot be executed by %s, the user that runs scripts: check the modes of its parent directories",
					file,
					as.name,
				),
			}
		}
	}

	failed := &StartError{reason: fmt.Sprintf("start %s: %s", file, a.Unstarted)}
	if a.Errno != 0 {
		failed.cause = a.Errno
	}
	return failed
}
