package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// servicePath is the PATH of programs with a grant. It matches that of a systemd service such as keepalived.
const servicePath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Grant gives one program additional privileges. Only the administrator can create one: a command can only refer to the program.
type Grant struct {
	// Program is its absolute path, as in commands. It may be outside Config.Directory.
	Program string
	// User runs the program. It defaults to Config.User.
	User string
	// Capabilities are names such as net_admin. If nil, root gets all of the agent's capabilities, and other users get none.
	Capabilities []string
	// Arguments is the only argument list that is allowed. nil allows any.
	Arguments []string
	// Calls are the only argument lists that a command may have, instead of Arguments.
	Calls []Call
	// HostEnvironment runs the program outside the service's sandbox when it is a hook. It requires root and fixed arguments.
	HostEnvironment bool
	// Place is the grant's position, such as agent.hcl:12.
	Place string
	// Mistake is the grant's parse error, including its position, or nil.
	Mistake error
}

// grants is an immutable map from program path to grant.
type grants map[string]Grant

// SetGrants replaces Config.Grants. Running programs keep their privileges until they exit.
func (s *Sandbox) SetGrants(all []Grant) {
	found := grants{}
	for _, g := range all {
		g.Program = filepath.Clean(g.Program)
		if other, twice := found[g.Program]; twice && g.Mistake == nil {
			g.Mistake = g.explain(fmt.Errorf("%s names the same program: merge both blocks, with an allow block for each argument list", other.Place))
		}
		if err := cmp.Or(g.checkCalls(), g.checkHostEnvironment()); err != nil && g.Mistake == nil {
			g.Mistake = g.explain(err)
		}
		found[g.Program] = g
	}

	s.grants.Store(&found)
	s.retireUnused()
}

// retireUnused retires the supervisors whose privileges are no longer configured. Each exits after its last program.
func (s *Sandbox) retireUnused() {
	needed := map[rights]bool{}
	for _, g := range *s.grants.Load() {
		for _, one := range g.perCall() {
			if r, err := s.rights(one, permittedCapabilities()); err == nil {
				needed[r] = true
			}
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for r, k := range s.supervisors {
		if !s.isDefault(r) && !needed[r] {
			delete(s.supervisors, r)
			k.retire()
		}
	}
}

// grantOf returns the grant of a command's program. A link and its target are different programs, because multi-call
// binaries such as busybox act on the name that they are invoked by.
func (s *Sandbox) grantOf(program string) (Grant, bool) {
	g, ok := (*s.grants.Load())[filepath.Clean(program)]
	return g, ok
}

// explain annotates an error with the grant that it concerns.
func (g Grant) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case g.Mistake != nil:
		return g.Mistake
	}
	return fmt.Errorf("%s: program %q: %w", g.Place, g.Program, err)
}

// rights returns the privileges that the program runs with, given the agent's capabilities, or the reason why it cannot run.
func (s *Sandbox) rights(g Grant, agent capabilities) (rights, error) {
	switch {
	case g.Mistake != nil:
		return rights{}, g.Mistake
	case !filepath.IsAbs(g.Program):
		return rights{}, errors.New("this is not an absolute path: write it as the command in Terraform does")
	}

	granted, err := parseCapabilities(g.Capabilities)
	if err != nil {
		return rights{}, err
	}
	if granted.has(unix.CAP_SETUID) {
		// A process that can become any user can already signal any process. The supervisor needs CAP_KILL to kill it.
		granted |= 1 << unix.CAP_KILL
	}

	as, err := s.findAccount(g.User)
	if err != nil {
		return rights{}, err
	}
	r := rights{as: as, capabilities: granted}
	if g.Capabilities == nil && r.isRoot() {
		r.capabilities = agent
	}

	if g.User != "" && !agent.maySwitchUser() {
		return rights{}, fmt.Errorf(
			"the agent may not run programs as %s: this requires CAP_SETUID and CAP_SETGID, which the agent's service has",
			g.User,
		)
	}
	if missing := r.capabilities &^ agent; missing != 0 {
		return rights{}, fmt.Errorf(
			"the agent's service does not have %s itself: %s",
			strings.Join(missing.names(), ", "),
			capabilityAdvice(missing),
		)
	}
	return r, nil
}

// GrantErrors returns why programs with a grant cannot run.
func (s *Sandbox) GrantErrors() []error { return s.grantErrors(permittedCapabilities()) }

// GrantErrorsOfService returns why they could not run in the agent's service, for a process outside of it.
func (s *Sandbox) GrantErrorsOfService(ctx context.Context) []error {
	return s.grantErrors(capabilitiesOfUnit(unitOfService(ctx)))
}

func (s *Sandbox) grantErrors(agent capabilities) (errs []error) {
	all := *s.grants.Load()
	for _, program := range slices.Sorted(maps.Keys(all)) {
		for _, g := range all[program].perCall() {
			r, err := s.rights(g, agent)
			if err == nil {
				_, err = s.admission.admitGranted(program, r.as)
			}
			if err == nil {
				continue
			}

			// Several calls of one grant may fail for the same reason.
			err = g.explain(err)
			isSame := func(other error) bool { return other.Error() == err.Error() }
			if !slices.ContainsFunc(errs, isSame) {
				errs = append(errs, err)
			}
		}
	}
	return errs
}

// admitGranted returns how to run a command whose program has a grant.
func (s *Sandbox) admitGranted(g Grant, c Command) (request, rights, error) {
	written := c.Line
	if c.Written != nil {
		written = c.Written
	}

	one, err := g.forArguments(written[1:])
	if err != nil {
		return request{}, rights{}, g.explain(err)
	}
	r, err := s.rights(one, permittedCapabilities())
	if err != nil {
		return request{}, rights{}, g.explain(err)
	}
	file, err := s.admission.admitGranted(g.Program, r.as)
	if err != nil {
		return request{}, rights{}, g.explain(err)
	}

	return request{File: file, Environment: []string{servicePath}, onHost: c.Hook && one.leavesSandbox()}, r, nil
}
