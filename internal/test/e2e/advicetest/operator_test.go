package advicetest

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// report is the output of lvs-agent status.
type report struct {
	text string
	// verdict, cause and next are the parts of its first paragraph. The last two may be empty.
	verdict, cause, next string
}

func (s *site) status(host string) report {
	r := report{text: s.paste(host, "lvs-agent status --cluster")}
	summary, _, _ := strings.Cut(r.text, "\n\n")
	for line := range strings.SplitSeq(summary, "\n") {
		switch label, rest, _ := strings.Cut(line, ": "); label {
		case "CAUSE":
			r.cause = rest
		case "NEXT":
			r.next = rest
		default:
			r.verdict += line + " "
		}
	}
	return r
}

func (r report) String() string {
	return fmt.Sprintf("%s\nCAUSE: %s\nNEXT: %s", r.verdict, r.cause, r.next)
}

func (r report) isWell() bool { return strings.Contains(r.verdict, "all is well") }

// contradicts reports whether the verdict claims something other than what the client gets.
func (r report) contradicts(got experience) bool {
	claimsOutage := strings.Contains(r.verdict, "not served")
	claimsService := strings.Contains(r.verdict, "are served")
	return claimsOutage && got == served || claimsService && got == unserved
}

var stepPattern = regexp.MustCompile(`^.*\b[Oo]n (d\d)(?: and (d\d))?\b[^:]*: (?:sudo )?(.+)$`)

// followNext runs the NEXT command on the hosts that it names, and returns the output.
func (s *site) followNext(r report) (output string) {
	step := stepPattern.FindStringSubmatch(r.next)
	if step == nil {
		s.t.Fatalf("NEXT does not name a director and a command: %q", r.next)
	}

	for host := range strings.FieldsSeq(step[1] + " " + step[2]) {
		output += s.paste(host, step[3])
	}
	s.t.Logf("the command prints:\n%s", output)
	return output
}

// paste runs a command in a director's shell. It ignores the exit status, because diagnostic commands fail on a finding.
// The hosts share the files and the systemd of the machine that runs the tests, so it accepts only known programs.
func (s *site) paste(host, command string) string {
	d := s.directors[host]
	program, arguments, _ := strings.Cut(command, " ")

	switch {
	case program == "lvs-agent":
		command = fmt.Sprintf("%q %s --config %q", s.Agent.Binary, arguments, filepath.Join(s.Agent.Dir, host, "agent.hcl"))
	case program == "ping":
		command = "busybox " + command
	case matches(`^(systemctl status|journalctl .*-?u(nit)?) lvs-agent\b`, command):
		return d.Log()
	case !matches(`^(curl|ip|ss)$`, program):
		s.t.Fatalf("the lab cannot run %q", command)
	}

	ctx, cancel := context.WithTimeout(s.t.Context(), lab.Patience)
	defer cancel()
	shell := d.Host.Command(ctx, "sh", "-c", command)
	shell.Env = append(shell.Environ(), "no_proxy=*", "LVS_ENDPOINT=", "COLUMNS=")
	output, _ := shell.CombinedOutput()
	must(s.t, ctx.Err())
	return string(output)
}

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }
