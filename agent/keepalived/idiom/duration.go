package idiom

import (
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file recognizes the scripts that rely on how keepalived ends them: it never kills a hook, and sends SIGTERM to a check.

// neverEnds returns what keeps a hook from exiting, or "".
func (r *reading) neverEnds(s step) string {
	switch {
	case r.isCheck() || s.background || s.elsewhere:
		return ""
	case s.endless:
		return "an endless loop"
	}

	followsFile := s.is("tail") && (s.hasLetter("f") || s.hasLetter("F"))
	runsJava := s.is("java") && s.has("-jar") && !s.tested
	return when(s.servesInForeground() || followsFile || runsJava || s.sleeps() >= spec.MaxHookTimeout, s.program())
}

func (s step) servesInForeground() bool {
	turnsDaemonOff := func(argument string) bool { return strings.Contains(argument, "daemon off") }
	hasOption := s.has("--foreground -DFOREGROUND --no-daemon --nodaemon --no-fork") || s.is("haproxy") && s.has("-db")
	return !s.followed && !s.is(utilities) && (hasOption || slices.ContainsFunc(s.arguments(), turnsDaemonOff))
}

// losesService reports whether the end of a hook stops a service of the VIP's holder. A program that the script also searches
// for is a service.
func (r *reading) losesService(s step) bool {
	jar := baseName(s.valueOf("-jar"))
	name, _, _ := strings.Cut(strings.TrimSuffix(jar, path.Ext(jar)), "-") // without its version
	return r.Role == Hook && !s.resigned && (s.servesInForeground() || r.watched[jar] || r.watched[name])
}

func (r *reading) outlastsStop(s step) bool {
	stops := r.Role == StopHook || !r.isCheck() && s.stopping
	return stops && !s.background && s.sleeps() >= spec.HookStopGrace
}

// sleeps returns the duration of a sleep, or 0.
func (s step) sleeps() time.Duration {
	if !s.is("sleep") {
		return 0
	}

	text := first(s.operands())
	if text == "infinity" {
		return math.MaxInt64
	}
	if !strings.ContainsAny(text, "smh") {
		text += "s"
	}
	duration, _ := time.ParseDuration(text) // a computed one is unknown
	return duration
}

// trappedLock returns a file that a check tests, and removes in a trap.
func (r *reading) trappedLock(s step) string {
	if !r.isCheck() || !s.trapped || !s.is("rm rmdir") {
		return ""
	}
	return find(s.writtenFiles(), func(file string) bool { return r.consulted[file] && !isUnknown(file) })
}
