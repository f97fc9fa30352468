package keepalived

import (
	"math"
	"path"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func newScript(s *statement) *script {
	v := &script{CheckScript: spec.DefaultCheckScript(), name: s.word(1), at: s}
	v.Timeout = 0
	return v
}

func scriptWords(all *index) vocabulary[*script] {
	type word = keyword[*script]
	inARow := bounds{low: 1, high: math.MaxInt32, limit: 255, resets: true, fallback: 1}
	return words(all, "vrrp_script",
		word{name: "script", take: func(v *script, s *statement) {
			replace(v, s)
			line := commandLine(s)
			v.run(s, readProgram(v, s))
			if v.Process != "" && path.Base(commandWords(line, false)[0]) == "pidof" {
				v.note(s, "on Debian, keepalived starts it as killall5, which always fails: here it finds the process")
			}
		}},
		word{name: "interval", take: scriptSeconds(func(v *script, d spec.Duration) { v.Interval = d })},
		word{name: "timeout", take: scriptSeconds(func(v *script, d spec.Duration) { v.Timeout, v.limited = d, true })},
		word{name: "weight", take: valueWithOptions(readWeight)},
		word{name: "rise", take: number(inARow, func(v *script, n int) { v.Rise = n })},
		word{name: "fall", take: number(inARow, func(v *script, n int) { v.Fall = n })},
		word{name: "user", take: func(v *script, s *statement) {
			replace(v, s)
			v.user = s
		}},
		word{name: "init_fail", idle: "a script that has not run yet does not count as passing"},
	)
}

func processWords(all *index) vocabulary[*script] {
	type word = keyword[*script]
	return words(all, "vrrp_track_process",
		word{name: "process", take: once(func(v *script) bool { return v.Process != "" }, func(v *script, s *statement) {
			v.Process = s.word(1)
			if len(s.words) > 2 {
				v.Arguments = s.words[2:]
				v.differ(s, "keepalived needs exactly these arguments; an agent also counts processes with others before and after them")
			}
		})},
		word{name: "param_match", lost: "arguments may have others before and after them"},
		word{name: "full_command", idle: "arguments are looked for in the whole command line"},
		word{name: "weight", take: once(func(v *script) bool { return v.weight != 0 }, valueWithOptions(readWeight))},
		word{name: "quorum", take: number(bounds{low: 1, high: math.MaxUint16, limit: 10000}, func(v *script, n int) { v.Quorum = n })},
		word{name: "quorum_max", lost: "there is no upper limit"},
		word{name: "delay", lost: "express it in intervals, with rise and fall"},
		word{name: "terminate_delay", lost: "express it in intervals, with fall"},
		word{name: "fork_delay", lost: "express it in intervals, with rise"},
	)
}

// runs reports whether the script checks anything.
func (v *script) runs() bool {
	return v.Process != "" || v.File != "" || len(v.Command) > 0 || v.IsBuiltIn()
}

// run sets what a script runs.
func (v *script) run(s *statement, p program) {
	v.Command = nil
	v.Processes = spec.Processes{}
	v.shell = ""
	v.programs = nil
	v.replaced = uses{}
	v.Unit = ""
	v.Probes = spec.Probes{}
	v.ownTimeout = 0

	switch check, replaced := builtInFor(p); {
	case p.process.Process != "":
		v.Processes = p.process
	case replaced:
		v.Unit = check.unit
		v.Probes = check.probes
		v.ownTimeout = check.timeout
		v.replaced.use(use{program: p, at: s})
	case p.shell != "":
		v.shell = p.shell
	default:
		v.Command = p.command
		v.use(use{program: p, at: s})
	}
}

// readWeight reads the default weight of a script or process. A later line does not undo reverse.
func readWeight(v *script, s *statement, text string) {
	n, _ := bounds{low: math.MinInt, high: math.MaxInt}.read(v, s, text)
	replace(v, s)
	v.weight = max(-maxTrackWeight, min(maxTrackWeight, n))
	if v.weight != n {
		v.differ(s, "%d is out of range: %d is used", n, v.weight)
	}

	v.inverse = v.inverse || s.word(2) == "reverse"
	if rest := s.words[2:]; len(rest) > 0 && rest[0] != "reverse" {
		v.todo(s, "keepalived ignores %q", strings.Join(rest, " "))
	}
}
