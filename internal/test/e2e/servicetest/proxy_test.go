package servicetest

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const proxyGuide = "../../../../templates/guides/proxy.md.tmpl"

// limitHAProxy sets maxconn. Without it, each new HAProxy worker initializes tables for 524,288 descriptors while no worker
// accepts connections. In a VM on a busy host, that makes a reload an outage of several seconds, which rightly moves the VIP.
const limitHAProxy = `sed -i '/^global/a maxconn 1000' /etc/haproxy/haproxy.cfg`

// proxyPair is two hosts that run a proxy, and a client of their VIP.
type proxyPair struct {
	*pair
	proxy string
	// keepalived means that it holds the VIP instead of the agents, so there is no status to check.
	keepalived bool
}

func TestVIPFollowsHAProxy(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	p := newProxyPair(t, "haproxy")
	defer p.logJournals(t)
	p.failProxy(t)
	p.reboot(t, p.d1, "d2")
}

// The log has the client's gaps with both programs.
func TestVIPFollowsEachProxyLikeKeepalived(t *testing.T) {
	testmark.Full(t, "TestVIPFollowsHAProxy")
	for _, proxy := range []string{"haproxy", "nginx"} {
		t.Run(proxy, func(t *testing.T) {
			t.Parallel()
			p := newProxyPair(t, proxy)
			defer p.logJournals(t)
			events := func() {
				p.failProxy(t)
				p.reboot(t, p.d1, "d2")
				p.reboot(t, p.d2, "d1")
			}
			events()
			p.switchToKeepalived(t)
			events()
		})
	}
}

// newProxyPair applies the guide's module to the tutorial's proxies, and makes the guide's mistake.
func newProxyPair(t *testing.T, proxy string) *proxyPair {
	t.Helper()
	go func() { _, _ = builtPackage() }()
	network := lab.Start(t)
	p := &proxyPair{pair: bootPair(t, network, nil), proxy: proxy}
	defer p.logJournals(t)
	p.joinAgents(t)
	for _, m := range p.running {
		shell(t, m, limitHAProxy+"\nsystemctl enable --now lvs-agent")
	}
	p.client = traffic.NewProbe(network.Host(t, "client", "192.0.2.1/24"), netip.AddrPortFrom(virtualAddress, 80), 40*time.Millisecond)
	p.client.MaxInterval = 400 * time.Millisecond // on a slow VM, a fixed rate would make the checks of the proxy time out
	g := newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), "../../../../examples/proxy-pair", p.running...)
	g.shell.Setenv("TF_VAR_unit", proxy+".service")
	g.run(t, guideCommand{prompt: "$", line: copyCredentials(t)})
	for _, c := range stepCommands(t, tutorialPages[0], "2. Set up the proxy") {
		if !strings.HasPrefix(c.line, copyCertificate) {
			g.runShown(t, c)
		}
	}
	p.setUpProxies(t, g, proxy)

	for _, c := range stepCommands(t, proxyGuide, "The same pair as a module") {
		g.runShown(t, c)
	}
	lab.Background(t, p.client.Run)
	p.waitForResponsesFrom(t, "d1")
	p.undisturbed(t, "a typo", func() {
		apply := stepCommands(t, proxyGuide, "A mistake in a check")[0]
		apply.line += " -var unit=ngnix.service"
		g.runShown(t, apply)
		p.wantSettled(t, g)
	})
	return p
}

var httpCheckFails = regexp.MustCompile(`"proxy-http":\s*\{\s*"passing":\s*false`)

func (p *proxyPair) failProxy(t *testing.T) {
	t.Helper()
	p.undisturbed(t, "reload", func() { shell(t, p.d1, "systemctl reload "+p.proxy+"; sleep 3") })
	for _, e := range []struct{ name, cause, repair string }{
		{"kill", "systemctl kill --signal=KILL %[1]s; systemctl stop %[1]s", "systemctl start %s"},
		{"freeze", "systemctl kill --signal=STOP %s", "systemctl kill --signal=CONT %s"},
	} {
		p.client.Reset()
		shell(t, p.d1, fmt.Sprintf(e.cause, p.proxy))
		p.waitForResponsesFrom(t, "d2")
		p.report(t, e.name, p.d2, "not redundant: proxy")
		if !p.keepalived {
			// The unit check moves the VIP first, but only a check that sees both failures is flapping.
			p.eventually(t, "the HTTP check of d1 fails", func() bool {
				return httpCheckFails.MatchString(shell(t, p.d1, "lvs-agent status --json"))
			})
		}

		shell(t, p.d1, fmt.Sprintf(e.repair, p.proxy))
		if secondFailure := e.name == "freeze"; secondFailure && !p.keepalived {
			p.waitOutFlapping(t)
		}
		p.waitForResponsesFrom(t, "d1")
	}
}

// waitOutFlapping checks that d1 leaves the VIP to d2 although its proxy works again, and returns when that wait is over.
func (p *proxyPair) waitOutFlapping(t *testing.T) {
	t.Helper()
	waits := func() bool {
		return strings.Contains(shell(t, p.d1, "lvs-agent status --json"), "is flapping, so it waits")
	}

	p.eventually(t, "d1 waits because its check is flapping", waits)
	for deadline := time.Now().Add(2 * time.Minute); waits(); time.Sleep(3 * time.Second) {
		if time.Now().After(deadline) {
			t.Fatal("d1 still waits")
		}
	}
}

// reboot reboots a host, during which the other one must serve.
func (p *proxyPair) reboot(t *testing.T, m *machine.Machine, other string) {
	t.Helper()
	p.client.Reset()
	if err := m.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := m.WaitBooted(t.Context()); err != nil {
		t.Fatal(err)
	}
	if responses := p.client.Answers(); responses[other] == 0 {
		t.Errorf("%s did not serve while %s rebooted: %v", other, m.Name(), responses)
	}
	p.waitForResponsesFrom(t, "d1")
	p.report(t, "reboot of "+m.Name(), p.d1, "all is well")
}

// undisturbed checks that an event leaves the VIP on d1.
func (p *proxyPair) undisturbed(t *testing.T, name string, event func()) {
	t.Helper()
	p.client.Reset()
	event()
	if responses := p.client.Answers(); responses["d1"] == 0 || responses["d2"] > 0 {
		t.Errorf("%s: the responses came from %v, want only d1", name, responses)
	}
	p.report(t, name, p.d1, "all is well")
}

// report waits for the first line of a host's status to contain a text, and logs it with the client's longest gap.
func (p *proxyPair) report(t *testing.T, event string, on *machine.Machine, want string) {
	t.Helper()
	gap, status := p.client.Gap(), "keepalived"
	if !p.keepalived {
		p.eventually(t, fmt.Sprintf("the status after %q has %q", event, want), func() bool {
			status = strings.TrimSpace(shell(t, on, "lvs-agent status | head -1"))
			return strings.Contains(status, want)
		})
		if gap > maxGap && event != "freeze" { // that one includes two timeouts
			t.Errorf("%s: the client had no response for %s", event, gap)
		}
	}
	t.Logf("%s, %s: longest gap %d ms (%s)", p.proxy, event, gap.Milliseconds(), status)
}

// waitForResponsesFrom waits until only one host has the VIP, and responds on it.
func (p *proxyPair) waitForResponsesFrom(t *testing.T, name string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	for before := p.client.Answers()[name]; p.client.Answers()[name] < before+5; {
		if err := p.client.WaitForAnswers(ctx, 1); err != nil {
			t.Fatalf("no responses from %s, only %v: %v", name, p.client.Answers(), err)
		}
	}
	p.waitForHolder(t, name)
}

// switchToKeepalived gives keepalived the equivalent checks. The guests' kernel has no process events, which its
// vrrp_track_process needs: make bench-tracker compares with that.
func (p *proxyPair) switchToKeepalived(t *testing.T) {
	t.Helper()
	p.keepalived = true
	for i, m := range p.running {
		shell(t, m, fmt.Sprintf(`systemctl disable --now lvs-agent
cat >/etc/keepalived/keepalived.conf <<END
vrrp_script unit {
  script "/usr/bin/systemctl is-active %s"
  interval 1
  weight -60
  user root
}
vrrp_script http {
  script "/usr/bin/curl -fsm 1 http://127.0.0.1/healthz"
  interval 1
  fall 2
  weight -60
  user nobody
}
vrrp_instance proxy {
  interface eth0
  virtual_router_id 52
  priority %d
  virtual_ipaddress {
    192.0.2.100/24
  }
  track_script {
    unit
    http
  }
}
END
systemctl enable --now keepalived`, p.proxy, 150-50*i))
	}
	p.waitForResponsesFrom(t, "d1")
}
