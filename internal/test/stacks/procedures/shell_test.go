package procedures

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const commandTimeout = 3 * time.Minute

// keepSession makes the exported variables of one command last for the next, as in a terminal.
const keepSession = `touch ~/.session; . ~/.session; trap 'export -p >~/.session' EXIT` + "\n"

// enterHome returns the command that changes to the reader's directory on a host. sudo -s stays in the operator's home.
func enterHome(host string) string {
	if host == admin {
		return "cd\n"
	}
	return "cd ~" + operator + "\n"
}

// start starts a command as root. wait checks its exit status and output, and returns the output.
func (s *site) start(t *testing.T, c command) (output *lab.LogBuffer, wait func() string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandTimeout)
	t.Cleanup(cancel)

	output = &lab.LogBuffer{}
	cmd := s.hosts[c.host].Command(ctx, "bash", "-e", "-o", "pipefail", "-c", keepSession+enterHome(c.host)+c.line)
	cmd.Stdout, cmd.Stderr = output, output
	began := time.Now()
	must(t, cmd.Start())

	return output, func() string {
		t.Helper()
		err := cmd.Wait()
		t.Logf("%s# %s (%.1f s)\n%s", c.host, c.line, time.Since(began).Seconds(), output)
		if cmd.ProcessState.ExitCode() != c.status {
			t.Fatalf("the command returned %v, want exit status %d", err, c.status)
		}

		wantOutput(t, output.String(), c.shown...)
		return output.String()
	}
}

// run runs a command that must succeed and print the texts.
func (s *site) run(t *testing.T, host, line string, texts ...string) (output string) {
	t.Helper()
	return s.runWithStatus(t, host, line, 0, texts...)
}

// onBoth runs a command on d1, and then on d2.
func (s *site) onBoth(t *testing.T, line string) {
	t.Helper()
	s.run(t, "d1", line)
	s.run(t, "d2", line)
}

func (s *site) runWithStatus(t *testing.T, host, line string, status int, texts ...string) (output string) {
	t.Helper()
	_, wait := s.start(t, command{host: host, line: line, status: status, shown: texts})
	return wait()
}

// follow runs the commands of a section of a guide.
func (s *site) follow(t *testing.T, page, heading string) (output string) {
	t.Helper()
	return s.enter(t, guide(t, page, heading).commands(t)...)
}

var (
	// admits matches a command that prints a join code, and waits for the next command to use it.
	admits = regexp.MustCompile(`^lvs-agent .*\badmit\b`)
	// placeholder matches a flag whose value the reader copies from the output of an earlier command.
	placeholder = regexp.MustCompile(`(--join|--hash) (CODE|HASH|\S*…\S*)`)
	// printsToken matches a command whose output the reader stores, here in the file NAME.token.
	printsToken = regexp.MustCompile(`^lvs-agent token create (\S+)(?: --(?:scope|expires) \S+)*$`)
)

// enter runs commands as a reader does, and returns all their output.
func (s *site) enter(t *testing.T, commands ...command) (output string) {
	t.Helper()
	for _, c := range commands {
		if flag := placeholder.FindStringSubmatch(c.line); flag != nil {
			printed, err := lastFlag(output, flag[1])
			must(t, err)
			c.line = strings.Replace(c.line, flag[0], printed, 1)
		}

		c.line = printsToken.ReplaceAllString(c.line, "$0 >$1.token")

		soFar, wait := s.start(t, c)
		if !admits.MatchString(c.line) {
			output += wait()
			s.finishAdmitting()
			continue
		}

		must(t, lab.Await(t.Context(), func() error {
			_, err := lastFlag(soFar.String(), "--join")
			return err
		}))
		output += soFar.String()
		s.admitting = wait
	}
	return output
}

func (s *site) finishAdmitting() {
	if s.admitting != nil {
		s.admitting()
		s.admitting = nil
	}
}

// lastFlag returns the last use of a flag in output, with its value. Join codes and hashes have a colon.
func lastFlag(output, flag string) (string, error) {
	uses := regexp.MustCompile(flag+` \S+:\S+`).FindAllString(output, -1)
	if len(uses) == 0 {
		return "", fmt.Errorf("no command has printed %s:\n%s", flag, output)
	}
	return uses[len(uses)-1], nil
}

// write saves a file in Terraform's working directory.
func (s *site) write(t *testing.T, name, text string) {
	t.Helper()
	must(t, s.hosts[admin].WriteFile(t.Context(), "/root/"+name, text))
}

// edit replaces the first match of a regular expression in main.tf.
func (s *site) edit(t *testing.T, pattern, replacement string) {
	t.Helper()
	text, err := s.hosts[admin].Output(t.Context(), "cat /root/main.tf")
	must(t, err)

	at := regexp.MustCompile(pattern).FindStringIndex(text)
	if at == nil {
		t.Fatalf("nothing matches %s in:\n%s", pattern, text)
	}
	s.write(t, "main.tf", text[:at[0]]+replacement+text[at[1]:])
}

// callAPI sends a request to a director's local socket, bypassing Terraform.
func (s *site) callAPI(t *testing.T, host, method, route, body string) string {
	t.Helper()
	const curl = "curl -sS --fail-with-body --unix-socket /var/lib/lvs-agent/api.sock -X %s http://localhost/v1/%s --json '%s'"
	response, err := s.hosts[host].Output(t.Context(), fmt.Sprintf(curl, method, route, body))
	must(t, err)
	return response
}
