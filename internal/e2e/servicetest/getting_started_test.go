package servicetest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/testmark"
)

const (
	gettingStarted  = "../../../templates/guides/getting-started.md.tmpl"
	tutorialExample = "../../../examples/getting-started"
)

func TestGettingStartedTakesEightCommands(t *testing.T) {
	t.Parallel()
	var all []guideCommand
	for _, step := range guideSteps(t, gettingStarted) {
		all = append(all, step.commands...)
	}
	if n := 1 + slices.IndexFunc(all, func(c guideCommand) bool { return c.line == "terraform apply" }); n == 0 || n > 8 {
		t.Errorf("the first apply is command %d: %v", n, all)
	}
}

// The test runs the commands of the guide, line by line, on two machines that have nothing but the package. The guide ends
// with the loss of the active one.
func TestGettingStartedEndsWithAServiceThatSurvives(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	network := lab.Start(t)
	p := bootPair(t, network, nil)
	defer p.logJournals(t)
	p.followGettingStarted(t, network)
	if found := shell(t, p.d2, "ls /etc/lvs-agent"); found != "agent.hcl\nca.pem\nreader.pem\nserver-key.pem\nserver.pem\ntokens\n" {
		t.Errorf("d2 has got\n%s", found)
	}
	wantValidateAsTheService(t, p.d1)
	p.pullThePlug(t)
}

// followGettingStarted runs the commands of the guide, and waits until the client is served.
func (p *pair) followGettingStarted(t *testing.T, network *lab.Network) {
	t.Helper()
	p.startClient(t, network)

	g := newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), tutorialExample, p.running...)
	web := filepath.Join(g.shell.Dir(), "web.tf")
	must(t, os.Remove(web))
	admitted := make(chan error, 1)
	join := ""
	for _, step := range guideSteps(t, gettingStarted) {
		t.Log(step.title)
		if strings.HasSuffix(step.title, "Balance a service") {
			copyFile(t, tutorialExample+"/web.tf", web)
		}
		for _, c := range step.commands {
			began := time.Now()
			switch {
			case strings.Contains(c.line, "scp bin/packages/"): // the VMs have no SSH
				for _, m := range p.running {
					installFile(t, m, packageWith(t, "1.0.0", "", ""), "/root/lvs-agent.deb", 0o644)
				}
			case strings.HasSuffix(c.line, "--admit"): // which waits for the next command
				c.prints = "d2 has joined, and responds at 192.0.2.12:8443."
				join = admit(t, p.d1, c, admitted)
			case join != "":
				if shown, _, _ := strings.Cut(c.line, "…"); !strings.HasPrefix(join, shown) {
					t.Fatalf("the guide has %s, and admit prints %s", c.line, join)
				}
				c.line, join = join, ""
				g.run(t, c)
				if err := <-admitted; err != nil {
					t.Fatal(err)
				}
			default:
				g.run(t, c)
			}
			t.Logf("%5.1f s: %s %s", time.Since(began).Seconds(), c.prompt, c.line)
		}
	}

	p.waitForBothServers(t)
}

// pullThePlug cuts the power of the active director, and waits until the other one serves the client.
func (p *pair) pullThePlug(t *testing.T) {
	t.Helper()
	holders := p.holders(t)
	if len(holders) != 1 {
		t.Fatalf("the address is on %q", holders)
	}
	i := slices.IndexFunc(p.running, func(m *machine.Machine) bool { return m.Name() == holders[0] })
	if err := p.running[i].PowerCut(); err != nil {
		t.Fatal(err)
	}
	p.running = slices.Delete(p.running, i, i+1)
	p.client.Reset()
	p.waitForBothServers(t)
}

// wantValidateAsTheService checks that root is told what the service's user cannot do.
func wantValidateAsTheService(t *testing.T, m *machine.Machine) {
	t.Helper()
	output := shell(t, m, `
		cd /etc/lvs-agent
		lvs-agent validate
		chown root: server-key.pem
		! lvs-agent validate 2>&1
		chown lvs-agent: server-key.pem
		chmod 700 .
		! lvs-agent validate 2>&1
		chmod 755 .
		install -D --mode=644 server.pem /home/me/server.pem
		sed 's/:8443/:443/; s,/etc/lvs-agent/server.pem,/home/me/server.pem,' agent.hcl >/root/another.hcl
		lvs-agent validate --config /root/another.hcl 2>&1`)
	for _, want := range []string{
		"/etc/lvs-agent/agent.hcl is valid\nlvs-agent: ", "chown lvs-agent: /etc/lvs-agent/server-key.pem",
		"cannot access /etc/lvs-agent: chmod 755 /etc/lvs-agent",
		"the service cannot access /home: put the file in /etc/lvs-agent", "use a port from 1024 on", "/root/another.hcl is valid\n",
	} {
		if !strings.Contains(output, want) {
			t.Errorf("validate does not say %q:\n%s", want, output)
		}
	}
}

// waitForBothServers waits until each real server has answered the client.
func (p *pair) waitForBothServers(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	for got := p.client.Answers(); got["via-d1"] == 0 || got["via-d2"] == 0; got = p.client.Answers() {
		if err := p.client.WaitForAnswers(ctx, 1); err != nil {
			t.Fatalf("answers came from %v: %v", got, err)
		}
	}
}

// admit starts a command that admits a director, and returns the line that it prints for the new director. ended gets its result.
func admit(t *testing.T, m *machine.Machine, c guideCommand, ended chan<- error) (line string) {
	t.Helper()
	printed, out := io.Pipe()
	go func() {
		var all lab.LogBuffer
		both := io.MultiWriter(out, &all)
		status, err := m.Run(t.Context(), machine.Command{Argv: strings.Fields(c.line), Stdout: both, Stderr: both})
		if err == nil && (status != 0 || !strings.Contains(all.String(), c.prints)) {
			err = fmt.Errorf("%s: exit status %d:\n%s", c.line, status, all.String())
		}
		_ = out.Close()
		ended <- err
	}()
	text := ""
	for lines := bufio.NewScanner(printed); line == "" && lines.Scan(); {
		text += lines.Text() + "\n"
		line = regexp.MustCompile(`lvs-agent init .*`).FindString(lines.Text())
	}
	if line == "" {
		t.Fatalf("lvs-agent admit printed\n%s", text)
	}
	go func() { _, _ = io.Copy(io.Discard, printed) }()
	return line
}
