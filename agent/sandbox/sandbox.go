package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// searchPath is the only environment variable that every program gets.
const searchPath = "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

// Config is the configuration of a Sandbox.
type Config struct {
	// Directory contains the programs.
	Directory string
	// User runs the programs, if the agent is root or may change users. Otherwise the agent's own user does.
	User   string
	Limits Limits
	// AllowInline allows commands with the text of a script.
	AllowInline bool
	// Grants give individual programs additional privileges.
	Grants []Grant
}

// Sandbox runs programs, each in a session of its own, and leaves no processes behind.
//
// It has at most one current supervisor for each set of privileges. A supervisor starts with its first program, is replaced
// if it has exited, and is retired when no grant needs it anymore. mu guards the accounts, the supervisors and the run counter.
type Sandbox struct {
	admission admission
	user      string // the user that runs programs, or "" for the agent's own
	limits    Limits
	inline    bool
	grants    atomic.Pointer[grants]

	mu          sync.Mutex
	accounts    map[string]*account // those that were found, by name
	supervisors map[rights]*supervisor
	runs        uint64
}

// New returns a Sandbox that has to be closed.
//
// The directory and the user may be created later, because each run looks for them again.
func New(c Config) *Sandbox {
	if !maySwitchUser() {
		c.User = ""
	}
	s := &Sandbox{
		admission: admission{directory: c.Directory, self: uint32(os.Geteuid())},
		user:      c.User,
		limits:    c.Limits,
		inline:    c.AllowInline,

		accounts:    map[string]*account{},
		supervisors: map[rights]*supervisor{},
	}
	s.SetGrants(c.Grants)
	return s
}

// Command is a program with its input.
type Command struct {
	// Line is the absolute path of the program with its arguments.
	Line []string
	// Written is the command line as configured if the agent has substituted placeholders in it, or else nil.
	Written []string
	// Added are arguments that the agent appends to Line. They are not part of the configured command.
	Added []string
	// Content is the text of a script, instead of Line. Its first line names the interpreter.
	Content string
	// Environment has additional variables as NAME=value.
	Environment []string
	// Input is the standard input. A hook with Grant.HostEnvironment gets none, because it may have text from API clients.
	Input []byte
	// TellLeftovers makes Run return a LeftoverError.
	TellLeftovers bool
	// OnKilled is called with the names of the daemons that were killed because the program had exited. Hooks leave it
	// nil, and set TellLeftovers instead.
	OnKilled func(daemons []string)
	// Hook lets Grant.HostEnvironment apply. Checks do not set it, so that no VIP depends on systemd.
	Hook bool
	// OnSandboxed is called before a hook runs in the sandbox despite Grant.HostEnvironment. Hook requires it.
	OnSandboxed func(why error)
}

// Check reports why this host cannot run a command. It does not run it.
func (s *Sandbox) Check(c Command) spec.FieldErrors {
	at := "/command/0"
	if c.Content != "" {
		at = "/content"
	} else if len(c.Line) == 0 {
		return spec.FieldErrors{{Pointer: "/command", Detail: "there is no command"}}
	}

	r, with, err := s.admit(c)
	if err == nil {
		r.CheckOnly = true
		ctx, cancel := context.WithTimeoutCause(
			context.Background(),
			checkTimeout,
			errors.New("the program supervisor does not respond"),
		)
		defer cancel()
		err = s.request(ctx, r, with)
	}
	if err != nil {
		return spec.FieldErrors{{Pointer: at, Detail: err.Error()}}
	}
	return nil
}

// CheckPolicy reports only whether the agent's configuration forbids the command.
func (s *Sandbox) CheckPolicy(c Command) spec.FieldErrors {
	if err := s.allowed(c); err != nil {
		return spec.FieldErrors{{Pointer: "/content", Detail: err.Error()}}
	}
	return nil
}

// Run runs a command until it exits or ctx is canceled. It returns an ExitError for a nonzero exit status, a StartError if
// the program did not start, and an EndedError if ctx was canceled. With TellLeftovers, it can also return a LeftoverError.
func (s *Sandbox) Run(ctx context.Context, c Command) error {
	if len(c.Line) == 0 && c.Content == "" {
		return &StartError{reason: "there is no command"}
	}
	if ctx.Err() != nil {
		return &StartError{reason: "it timed out before it could start"}
	}

	r, with, err := s.admit(c)
	if err != nil {
		return &StartError{reason: err.Error(), cause: err}
	}

	r.Environment = append(r.Environment, c.Environment...)
	r.Limits = s.limits
	r.TellLeftovers = c.TellLeftovers
	r.isHook = c.Hook
	r.onKilled = c.OnKilled
	if !r.onHost {
		r.Input = c.Input
		return s.request(ctx, r, with)
	}

	unit, err := s.startUnit(ctx, with)
	if err == nil {
		return runInUnit(ctx, unit, r, with)
	}
	if ctx.Err() != nil {
		return &StartError{reason: "it timed out before it could start"}
	}
	c.OnSandboxed(err)
	return s.request(ctx, r, with)
}

// request sends a request to the supervisor and returns its error.
func (s *Sandbox) request(ctx context.Context, r request, with rights) error {
	k, run, err := s.getSupervisor(with)
	if err != nil {
		return &StartError{reason: err.Error(), cause: err}
	}

	r.Run = run
	a, err := k.run(ctx, r)
	failed := err != nil || a.failed()
	switch {
	case failed && ctx.Err() != nil:
		return &EndedError{Cause: context.Cause(ctx), Line: a.Line, with: with}
	case err != nil:
		return &StartError{reason: err.Error(), cause: ErrSupervisorLost}
	}

	if a.Daemons != nil && r.onKilled != nil {
		r.onKilled(a.Daemons)
	}
	if exit := a.Exit; exit != nil && exit.Remedy == "" {
		exit.Remedy = s.remedy(r, with, exit.Output)
	}
	return a.result(r.File, with)
}

// Close kills all programs.
func (s *Sandbox) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range s.supervisors {
		k.close()
	}
	clear(s.supervisors)
	return nil
}

// getSupervisor returns the supervisor of programs with these privileges, and the number of the next run. It starts a
// supervisor for the first program, and if the last one has exited.
func (s *Sandbox) getSupervisor(with rights) (k *supervisor, run uint64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.runs++
	k = s.supervisors[with]
	if k != nil && k.failure() == nil {
		return k, s.runs, nil
	}

	// Only one group is allowed to ping, so the user of a grant must not take its place.
	if s.isDefault(with) {
		allowPing(with.as)
	}

	k, err = startSupervisor(with)
	if err != nil {
		if container.Inside() && !permittedCapabilities().maySwitchUser() {
			err = fmt.Errorf("%w: to run programs, add the capabilities SETUID, SETGID and KILL to the container", err)
		}
		return nil, s.runs, err
	}
	s.supervisors[with] = k
	return k, s.runs, nil
}

// isDefault reports whether these are the privileges of programs without a grant. The caller holds mu.
func (s *Sandbox) isDefault(with rights) bool {
	return with == rights{as: s.accounts[s.user]}
}

// admit returns what to run and with which privileges. It is called before each run, because other users may have gained
// write access to the program since. It takes only a few system calls.
func (s *Sandbox) admit(c Command) (r request, with rights, err error) {
	if err := s.allowed(c); err != nil {
		return request{}, rights{}, err
	}

	if c.Content != "" {
		r, err = inlineScript(c.Content)
		if err == nil {
			with.as, err = s.findAccount("")
		}
		return r, with, err
	}

	if g, granted := s.grantOf(c.Line[0]); granted {
		r, with, err = s.admitGranted(g, c)
	} else {
		r.File, with.as, err = s.admitOther(c.Line[0])
	}
	r.Line = slices.Concat(c.Line, c.Added)
	return r, with, err
}

// admitOther returns the file and the user of a program that has no grant.
func (s *Sandbox) admitOther(program string) (file string, as *account, err error) {
	file, info, err := s.admission.admit(program)
	if err != nil {
		return "", nil, err
	}
	as, err = s.findAccount("")
	if err != nil {
		return "", nil, err
	}
	return file, as, as.mayRun(file, info)
}

// allowed reports why the agent's configuration forbids a command.
func (s *Sandbox) allowed(c Command) error {
	if c.Content == "" || s.inline {
		return nil
	}
	return fmt.Errorf(
		"this agent does not allow inline scripts: set scripts { allow_inline = true } in agent.hcl, or put the script in %s and name it in command",
		s.admission.directory,
	)
}

// findAccount returns the account of a user, or that of programs without a grant if the name is "".
func (s *Sandbox) findAccount(name string) (*account, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	remedy := "use another user"
	if name == "" {
		name = s.user
		remedy = "set scripts.user in agent.hcl to another user"
	}
	if found := s.accounts[name]; name == "" || found != nil {
		return found, nil
	}

	found, err := lookupAccount(name)
	if err != nil {
		return nil, fmt.Errorf("%w, or %s", err, remedy)
	}
	s.accounts[name] = found
	return found, nil
}
