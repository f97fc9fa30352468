package servicetest

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	balancingGuide   = "../../../../templates/guides/load-balancing.md.tmpl"
	balancingExample = "../../../../examples/load-balancing"
	vipUnit          = balancingExample + "/dr/vip.service"
	backendInterface = "ens4"
)

// forwarding is one of the two ways through the load balancing tutorial.
type forwarding struct {
	method, section string
	// addresses replaces the backends' addresses, as the section tells the reader to.
	addresses *strings.Replacer
}

var (
	directRouting = forwarding{"dr", "4a. Set up direct routing", strings.NewReplacer()}
	natRouting    = forwarding{"nat", "4b. Set up NAT", strings.NewReplacer("192.0.2.21", "10.0.0.21", "192.0.2.22", "10.0.0.22")}
)

func (f forwarding) configuration() string {
	return filepath.Join(balancingExample, f.method, "web.tf")
}

// steps returns the tutorial's steps without that of the other method.
func (f forwarding) steps(t *testing.T) []guideStep {
	t.Helper()
	return slices.DeleteFunc(guideSteps(t, balancingGuide), func(step guideStep) bool {
		setsUpMethod := step.title == directRouting.section || step.title == natRouting.section
		return setsUpMethod && step.title != f.section
	})
}

// balancingSite has the hosts of the load balancing tutorial. Every VM has an interface on each of the two networks,
// but a backend is connected only to that of the current method.
type balancingSite struct {
	*pair
	guide    guide
	backends []*machine.Machine
	// router also sends requests throughout the steps.
	router *lab.Host
	// firstFailure is what the test was doing when it failed.
	firstFailure string
}

// The two methods share their VMs, because booting them and installing the agents takes longer than the tutorial.
func TestLoadBalancingTutorialWorksAsTyped(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	s := newBalancingSite(t)
	defer s.logFirstFailure(t)
	defer s.logJournals(t)

	for _, m := range s.backends {
		must(t, m.Cut(backendInterface))
		installFile(t, m, vipUnit, "/etc/systemd/system/vip.service", 0o644)
	}
	s.follow(t, directRouting)

	s.guide.run(t, guideCommand{prompt: "$", line: "terraform destroy -auto-approve"})
	for _, m := range s.backends {
		shell(t, m, fmt.Sprintf("ip address delete %s/32 dev lo; ip link set %s down", virtualAddress, tutorialInterface))
		must(t, m.Restore(backendInterface))
	}
	s.follow(t, natRouting)

	// The page describes what the check script does, but has no commands for it.
	shell(t, s.d1, "ip route add blackhole 192.0.2.1")
	s.waitForHolder(t, "d2")
}

// newBalancingSite returns a site on which the agents and the backends run.
func newBalancingSite(t *testing.T) *balancingSite {
	t.Helper()
	go func() { _, _ = builtPackage() }() // joinAgents waits for it
	outside, inside := lab.Start(t), lab.Start(t)

	add := func(name string, host int) *machine.Machine {
		m, err := machine.Add(outside, name, netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", host)))
		must(t, err)
		m.PlugInto(inside, netip.MustParsePrefix(fmt.Sprintf("10.0.0.%d/24", host)))
		m.RenameInterfaces(tutorialInterface, backendInterface)
		return m
	}
	s := &balancingSite{
		pair:     &pair{d1: add("d1", 11), d2: add("d2", 12)},
		backends: []*machine.Machine{add("rs1", 21), add("rs2", 22)},
		router:   outside.Host(t, "router", "192.0.2.1/24"),
	}
	s.running = []*machine.Machine{s.d1, s.d2}
	all := slices.Concat(s.running, s.backends)
	must(t, machine.PowerOn(t.Context(), all...))

	// TestGettingStartedEndsWithAServiceThatSurvives types the installation steps, to which the tutorial links.
	s.joinAgents(t)
	for _, m := range s.running {
		shell(t, m, "systemctl start lvs-agent")
	}
	s.guide = newGuide(t, outside.Host(t, "admin", "192.0.2.2/24"), balancingExample, all...)
	s.guide.shell.Setenv("TF_CLI_ARGS", "-no-color")
	s.guide.run(t, guideCommand{prompt: "$", line: copyCredentials(t)})

	for _, m := range s.backends {
		// The image has the package, with its service disabled.
		shell(t, m, "systemctl start nginx\n"+guideBlock(t, "Then add the site:"))
	}
	return s
}

// follow runs the tutorial's commands. Once the service exists, a client sends requests throughout.
func (s *balancingSite) follow(t *testing.T, f forwarding) {
	t.Helper()
	const creates, killsBackend, failsOver = "5. Create the service", "7. Stop a backend", "9. Fail over"

	s.guide.run(t, guideCommand{prompt: "$", line: "rm -rf web.tf terraform.tf* .terraform*"}) // as in a new directory
	s.client = nil

	for _, step := range f.steps(t) {
		if step.title == f.section {
			copyFile(t, f.configuration(), filepath.Join(s.guide.shell.Dir(), "web.tf"))
		}
		for _, c := range step.commands {
			c.line, c.transcript = f.addresses.Replace(c.line), f.addresses.Replace(c.transcript)
			s.enter(t, c)
		}

		if step.title == creates {
			s.startRequests(t)
		}
		if s.client != nil {
			// With nat, the VIP and the gateway cannot move at the same instant. The response to a SYN of that moment passes the
			// other director before its report does, and is retransmitted. The step has two moves.
			mayRetransmit := 0
			if f.method == natRouting.method && step.title == failsOver {
				mayRetransmit = 2
			}
			mayFail := 0
			if step.title == killsBackend {
				mayFail = failuresUntilUnhealthy
			}
			s.wantServed(t, f.method+", "+step.title, mayFail, mayRetransmit)
		}
	}

	s.stopClient()
	s.guide.run(t, guideCommand{prompt: "d2#", line: "lvs-agent status --cluster --check"})
}

func (s *balancingSite) startRequests(t *testing.T) {
	t.Helper()
	// This is much slower than the page's loop. If the two took turns, the loop would always get the same backend.
	const pace = 250 * time.Millisecond
	s.client = traffic.NewProbe(s.router, netip.AddrPortFrom(virtualAddress, tutorialPort), pace)
	s.client.Patience, s.client.FollowsLosses = 5*time.Second, true
	s.stopClient = lab.Background(t, s.client.Run)
}

// failuresUntilUnhealthy is a backend's share of the requests in 6 s. A pause may spare the client all of them.
const failuresUntilUnhealthy = 12

// wantServed checks that both backends respond after a step, and that requests have failed in it only if the page says so.
func (s *balancingSite) wantServed(t *testing.T, step string, mayFail, mayRetransmit int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	must(t, s.client.WaitForAnswers(ctx, 2))
	s.waitForBothServers(t)

	if mayRetransmit > 0 && s.client.Failures() > 0 {
		time.Sleep(s.client.Patience)
	}
	failures := s.client.Failures() - min(s.client.Recovered(), mayRetransmit)
	t.Logf("%s: responses %v, %d failed, longest gap %s", step, s.client.Answers(), failures, s.client.Gap())
	if failures > mayFail {
		t.Errorf("%s: %d requests failed: %s", step, failures, s.client.Causes())
		s.noteFailure(t, fmt.Sprintf("%s: %d requests failed: %s", step, failures, s.client.Causes()))
	}
	s.client.Reset()
}

var warningTitle = regexp.MustCompile(`Warning: .*`)

// enter runs a command, and compares its output with the page. The log has the output to copy to the page.
func (s *balancingSite) enter(t *testing.T, c guideCommand) {
	t.Helper()
	began, output := time.Now(), ""
	if c.line == "lvs-agent status --cluster" {
		output = s.guide.awaitShown(t, c)
	} else {
		output = s.guide.runShown(t, c)
	}
	t.Logf("%5.1f s: %s %s\n%s", time.Since(began).Seconds(), c.prompt, c.line, output)

	// A transcript may omit lines, but here an additional one is a wrong backend or a failed request.
	if listsBackends := strings.HasSuffix(c.line, "| sort -u"); listsBackends && output != c.transcript {
		t.Errorf("the requests print %q, and the page shows %q", output, c.transcript)
	}
	for _, warning := range warningTitle.FindAllString(output, -1) {
		if !strings.Contains(c.transcript, warning) {
			t.Errorf("%s prints %q, which the page does not show", c.line, warning)
		}
	}
	s.noteFailure(t, c.line+"\n"+output[max(0, len(output)-1500):])
}

func (s *balancingSite) noteFailure(t *testing.T, doing string) {
	t.Helper()
	if t.Failed() && s.firstFailure == "" {
		s.firstFailure = doing
	}
}

// logFirstFailure repeats it after the journals, because a summary shows only the ends of the long output.
func (s *balancingSite) logFirstFailure(t *testing.T) {
	t.Helper()
	if s.firstFailure != "" {
		t.Logf("the first failure was in: %s", s.firstFailure)
	}
}
