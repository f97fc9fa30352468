package procedures

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// exampleSite is a site with running agents, on which the reader applies an example instead of the tutorial's configuration.
// The stack provides the service and the client.
type exampleSite struct {
	*site
	example string
	stack   stacks.Stack
}

// withExample copies a directory of examples/ to Terraform's working directory. It does not start the service.
func withExample(t *testing.T, example string, stack stacks.Stack) exampleSite {
	t.Helper()
	s := exampleSite{site: newSite(t), example: example, stack: stack}
	s.joinAgents(t)
	s.copyCredentials(t)
	s.copyExample(t, example)
	return s
}

func (s *site) copyExample(t *testing.T, example string) {
	t.Helper()
	archive, err := exec.CommandContext(t.Context(), "tar", "-cC", repository+"/examples", "modules", example).Output()
	must(t, err)
	s.write(t, "examples.tar", string(archive))
	s.run(t, admin, "tar -xf examples.tar -C ..; cp ../"+example+"/*.tf .")
}

func (s exampleSite) startService(t *testing.T) {
	t.Helper()
	must(t, s.stack.Start(t.Context(), s.Site))
}

// applyExample follows the example's README, and returns the output of the apply.
func (s exampleSite) applyExample(t *testing.T) (output string) {
	t.Helper()
	for _, c := range readSection(t, "examples/"+s.example+"/README.md", "Apply the configuration").commands(t) {
		output = s.enter(t, c)
	}
	return output
}

// perform runs commands, after which a director must serve the client.
func (s exampleSite) perform(t *testing.T, server string, commands ...command) {
	t.Helper()
	s.observe(t, commands...)
	must(t, s.stack.AwaitServer(t.Context(), s.Site, server))
}

// observe runs commands and shows their effect. A reader types more slowly than a check fails, so a request to the VIP, or a
// status command that does not wait, is repeated until it prints what the page shows.
func (s *site) observe(t *testing.T, commands ...command) {
	t.Helper()
	for _, c := range commands {
		switch {
		case c.line == clusterStatus, strings.HasSuffix(c.line, "://"+stacks.VIP+"/"):
			s.awaitOutput(t, c.host, c.line, c.shown...)
		case c.line == "terraform apply":
			wantNoWarning(t, s.enter(t, c))
		default:
			s.enter(t, c)
		}
	}
}

const clusterStatus = "lvs-agent status --cluster"

// awaitOutput repeats a command until it succeeds and prints the texts.
func (s *site) awaitOutput(t *testing.T, host, line string, texts ...string) {
	t.Helper()
	const patience, pace = 45 * time.Second, 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	var output string
	err := lab.Await(ctx, func() (err error) {
		output, err = s.hosts[host].Output(t.Context(), enterHome(host)+line)
		return errors.Join(err, checkOutput(output, texts...), lab.Sleep(t.Context(), pace))
	})

	t.Logf("%s# %s\n%s", host, line, output)
	if err != nil {
		t.Error(err)
	}
}
