// Package idiom reads check scripts and hooks, and finds the lines that work under keepalived but not under the agent. It never
// runs a script, and must not depend on other parts of the agent.
//
// walk.go, call.go and expand.go turn a script into steps, and outcome.go derives what each step means for the exit status.
// table.go lists the idioms, which keepalived.go, daemon.go, duration.go and sandbox.go recognize.
package idiom

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Role is the reason that a script runs.
type Role int

const (
	// Check is a script whose failure moves a VIP.
	Check Role = iota
	// WeakCheck is a script whose failure may leave the VIP in place: it has a small weight, or checks a real server.
	WeakCheck
	// Hook is a script that may run while the director holds a VIP.
	Hook
	// BackupHook is a script that runs only after the director has given up its VIP.
	BackupHook
	// StopHook is a BackupHook that runs when the director leaves the election.
	StopHook
)

// TrackerRole returns the role of a script that an instance tracks. others has the known priorities of the other directors.
func TrackerRole(v spec.VRRPInstance, track spec.Track, others []int) Role {
	weight := max(track.Weight, -track.Weight)
	isOutweighed := func(other int) bool { return weight > max(v.Priority-other, other-v.Priority) }
	isPreempted := v.Preempt && slices.ContainsFunc(others, isOutweighed)
	yields := v.YieldsOn(spec.YieldOnService) && track.Proves(spec.CheckScript{})

	if !track.Inverse && (weight == 0 || isPreempted || yields) {
		return Check
	}
	return WeakCheck
}

// HookRole returns the role of a hook's program.
func HookRole(h spec.Hook) Role {
	mayHoldVIP := func(state string) bool { return !among(state, "backup fault initialize") }
	switch {
	case len(h.States) == 0 || slices.ContainsFunc(h.States, mayHoldVIP):
		return Hook
	case slices.Contains(h.States, string(spec.InstanceInitialize)):
		return StopHook
	}
	return BackupHook
}

// Script is one way in which the agent runs a program.
type Script struct {
	Command []string
	Role    Role
	// Account applies unless the Host has another one for the command.
	Account
}

// Account is the user and environment of a program.
type Account struct {
	User string
	// HostEnvironment takes a hook out of the sandbox.
	HostEnvironment bool
	// RawSockets means that a user other than root has the capability net_raw.
	RawSockets bool
}

// CommandOf returns the command of a check script, or one with the same meaning. It is empty for a probe or a file.
func CommandOf(s spec.CheckScript) []string {
	switch {
	case s.Process != "":
		return []string{"pidof", baseName(s.Process)}
	case s.Unit != "":
		return []string{"systemctl", "is-active", s.Unit}
	case s.Content != "":
		return []string{interpreterOf(s.Content), "-c", s.Content}
	}
	return s.Command
}

// Finding is a line that behaves differently under the agent, or a file that was not read.
type Finding struct {
	// File is empty for the command itself, and Line is 0 for a whole file.
	File string
	Line int
	// Problem does not quote the line, which may have a password.
	Problem, Replacement string
	// Costly means that the difference can cost a VIP or a failover.
	Costly bool
	// Unread means that the file's behavior is unknown.
	Unread bool
}

// Description returns the place and the problem.
func (f Finding) Description() string {
	place := f.File
	switch {
	case f.File == "" && f.Line > 1:
		place = fmt.Sprintf("line %d", f.Line)
	case f.File == "":
		place = "the command"
	case f.Line > 0:
		place = fmt.Sprintf("%s:%d", f.File, f.Line)
	}
	return spec.Printable(place + " " + f.Problem)
}

// String returns the description and the replacement.
func (f Finding) String() string { return f.Description() + ": " + spec.Printable(f.Replacement) }

// Report is what a script and the scripts that it calls reveal.
type Report struct {
	Findings []Finding
	// Starts has the services that the script starts or restarts.
	Starts []string
}

// Read examines a script.
func (h Host) Read(script Script) Report {
	if len(script.Command) == 0 {
		return Report{}
	}
	if h.Account != nil {
		if granted, exists := h.Account(script.Command); exists {
			script.Account = granted
		}
	}

	w := walk(h, script.Command)
	r := newReading(h, script, w.steps)

	var report Report
	for _, s := range w.steps {
		if f, found := r.examine(s); found {
			report.add(f)
		}
		report.Starts = append(report.Starts, r.startedServices(s)...)
	}
	for _, f := range slices.Concat(w.unread, w.lostVariables(h.inheritedVariables()), r.unusableFirstLine()) {
		report.add(f)
	}
	return report
}

// add keeps one finding for a line that runs several times, as in a function.
func (r *Report) add(f Finding) {
	i := slices.IndexFunc(r.Findings, func(o Finding) bool { return o.File == f.File && o.Line == f.Line && o.Problem == f.Problem })
	switch {
	case i < 0:
		r.Findings = append(r.Findings, f)
	case f.Costly:
		r.Findings[i] = f
	}
}
