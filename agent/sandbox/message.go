package sandbox

import (
	"errors"
	"os/exec"
	"strings"
	"syscall"
)

// request is sent by the agent to the supervisor: run a program, check whether it could start, or kill it.
// Requests and responses must stay compatible between versions: see superviseOnHost.
type request struct {
	Run uint64 `json:"run"`
	// CheckOnly does everything except for running the program.
	CheckOnly bool `json:"rehearse,omitzero"`
	// End cancels the run.
	End  bool     `json:"end,omitzero"`
	File string   `json:"file,omitzero"`
	Line []string `json:"line,omitempty"`
	// Content is the text of an inline script, or "".
	Content     string   `json:"content,omitzero"`
	Environment []string `json:"environment,omitempty"`
	Input       []byte   `json:"input,omitempty"`
	Limits      Limits   `json:"limits,omitzero"`
	// TellLeftovers requests Leftovers in the response.
	TellLeftovers bool `json:"tell_leftovers,omitzero"`

	// isHook is Command.Hook, and onHost is set if the hook's grant lets it leave the sandbox. Neither is sent.
	isHook, onHost bool
	// onKilled is Command.OnKilled.
	onKilled func(daemons []string)
}

// response is the result of a request.
type response struct {
	Run uint64 `json:"run"`
	// Unstarted is why the program did not start. Errno is the system's error number, or 0.
	Unstarted string        `json:"unstarted,omitzero"`
	Errno     syscall.Errno `json:"errno,omitzero"`
	// Lost is set if the program ran but its result is unknown.
	Lost string `json:"lost,omitzero"`
	// Line is the last meaningful line of the program's output.
	Line string `json:"line,omitzero"`
	// Exit is nil if the program exited with status 0.
	Exit *exit `json:"exit,omitzero"`
	// Leftovers are the names of processes that were killed because the program had exited.
	Leftovers []string `json:"leftovers,omitempty"`
	// Daemons are the leftovers that were probably intended to keep running.
	Daemons []string `json:"daemons,omitempty"`
}

func (a response) failed() bool { return a.Unstarted != "" || a.Lost != "" || a.Exit != nil }

// exit describes how a program terminated. Status is the exit status, or -1 after a signal.
type exit struct {
	Status int    `json:"status"`
	How    string `json:"how"`
	Remedy string `json:"remedy,omitzero"`
	Output string `json:"output,omitzero"`
}

// unstarted returns the response for a program that failed to start.
func (r request) unstarted(err error) response {
	if why := checkInterpreter(r.File); why != nil {
		err = why
	}
	return response{Run: r.Run, Unstarted: plainError(err), Errno: errnoOf(err)}
}

// ended returns the response for a program that has exited.
func (r request) ended(err error, out *output) response {
	a := response{Run: r.Run, Line: out.line()}
	text := strings.ToValidUTF8(string(out.kept), "?")
	failed, ok := errors.AsType[*exec.ExitError](err)
	switch {
	case ok:
		a.Exit = &exit{
			Status: failed.ExitCode(),
			How:    failed.String(),
			Remedy: r.Limits.remedy(failed, text),
			Output: text,
		}
	case err != nil:
		a.Lost = err.Error()
	}
	return a
}

// errnoOf returns the system's error number of an error, or 0.
func errnoOf(err error) syscall.Errno {
	errno, _ := errors.AsType[syscall.Errno](err)
	return errno
}
