package idiom

import (
	"slices"
	"strings"
)

// reading has the facts about a whole script that decide what one of its steps costs.
type reading struct {
	Script
	host Host
	// watched has the processes that the script searches for, and consulted the files that its result depends on.
	watched, consulted map[string]bool
	// killsByPID means that the script passes the result of a search for keepalived to a command that stops it.
	killsByPID    bool
	startsService bool
}

func newReading(h Host, script Script, steps []step) *reading {
	r := &reading{Script: script, host: h, watched: map[string]bool{}, consulted: map[string]bool{}}
	brackets := strings.NewReplacer("[", "", "]", "")

	for _, s := range steps {
		if s.searchesProcesses() {
			for _, name := range s.operands() {
				r.watched[baseName(brackets.Replace(name))] = !isUnknown(name)
			}
		}
		if s.decides() {
			for _, file := range s.namedFiles() {
				r.consulted[file] = true
			}
		}
		r.killsByPID = r.killsByPID || s.stopsKeepalived() && s.has(keepalivedPID)
		r.startsService = r.startsService || among(s.control().verb, startVerbs)
	}
	return r
}

func (r *reading) isCheck() bool { return r.Role == Check || r.Role == WeakCheck }

func (r *reading) isSandboxed(s step) bool {
	return !s.elsewhere && (r.isCheck() || !r.HostEnvironment)
}

func always(*reading, step) bool { return true }

func (r *reading) decidesCheck(s step) bool { return r.isCheck() && s.decides() }

// losesState reports whether a failed write changes the result of a check, now or when it reads the file back.
func (r *reading) losesState(s step) bool {
	isReadBack := !s.is("mkdir touch") && slices.ContainsFunc(s.writtenFiles(), func(file string) bool { return r.consulted[file] })
	return r.decidesCheck(s) || r.isCheck() && isReadBack
}

// keepsVIP reports whether the director keeps a VIP that a stop of keepalived would have moved.
func (r *reading) keepsVIP(s step) bool {
	if r.isCheck() {
		return !s.failsWithoutKeepalived()
	}
	return r.Role == Hook && !s.resigned
}

// dependsOnKeepalived reports whether a step queries keepalived for more than a PID to kill, which has its own finding.
func (r *reading) dependsOnKeepalived(s step) bool {
	suppliesPID := r.killsByPID && (s.captured || !s.decides())
	return s.queriesKeepalived() && !suppliesPID
}

// loadsSettings reports whether a step sources a file other than a profile, which scripts source by habit.
func (s step) loadsSettings() bool {
	return s.is(". source") && !among(baseName(first(s.arguments())), ".bashrc .bash_profile .profile")
}
