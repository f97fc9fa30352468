package servicetest

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// pair is a site as the guide "Getting started" sets it up: two directors, d1 with the higher priority, and a client that
// sends requests continuously. The directors have an interface for clients and one for their APIs.
//
// Each director balances to a real server of its own, via-d1 or via-d2, so a response identifies the director that forwarded
// the request.
type pair struct {
	d1, d2  *machine.Machine
	running []*machine.Machine // those that have power
	client  *traffic.Probe
	// stopClient stops client.
	stopClient func()
	adverts    adverts
}

var virtualAddress = netip.MustParseAddr("192.0.2.100")

// bootPair boots two VMs with no agent installed. Unless management is nil, each has a second interface on it.
func bootPair(t *testing.T, network, management *lab.Network, beforeBoot ...func(*machine.Machine)) *pair {
	t.Helper()
	p := &pair{}
	for i, name := range []string{"d1", "d2"} {
		m, err := machine.Add(network, name, netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", 11+i)))
		if err != nil {
			t.Fatal(err)
		}
		if management != nil {
			m.PlugInto(management, netip.MustParsePrefix(fmt.Sprintf("198.51.100.%d/24", 11+i)))
		}
		for _, prepare := range beforeBoot {
			prepare(m)
		}
		p.running = append(p.running, m)
	}
	p.d1, p.d2 = p.running[0], p.running[1]
	if err := machine.PowerOn(t.Context(), p.running...); err != nil {
		t.Fatal(err)
	}
	return p
}

// newPair returns a pair that serves. The agent of d1 is that of the previous release.
func newPair(t *testing.T) *pair {
	t.Helper()
	program, tree := releasedTree(t)
	network, management := lab.Start(t), lab.Start(t)
	p := bootPair(t, network, management)
	defer p.logJournals(t)
	p.install(t, program, tree)
	p.startClient(t, network)
	p.configure(t)
	return p
}

// install installs the previous release manually on d1, and the package on d2, each following its own guide.
func (p *pair) install(t *testing.T, releasedProgram, releasedTree string) {
	t.Helper()
	installFile(t, p.d1, releasedProgram, "/usr/bin/lvs-agent", 0o755)
	installPackaging(t, p.d1, releasedTree)
	for _, unit := range []string{"lvs-agent-shutdown.service", "lvs-agent-hide-keys.service", "lvs-agent-hide-keys.path"} {
		installFile(t, p.d1, filepath.Join(releasedTree, "agent/packaging", unit), "/etc/systemd/system/"+unit, 0o644)
	}
	shell(t, p.d1, `
		systemd-sysusers
		systemctl daemon-reload
		systemctl enable --now lvs-agent-shutdown
		lvs-agent init --dir /etc/lvs-agent --name d1 --address 198.51.100.11
		systemctl enable --now lvs-agent`)
	archive := shell(t, p.d1, "tar -C /etc/lvs-agent -c .")
	if err := p.d2.WriteFile(t.Context(), "/root/d1.tar", strings.NewReader(archive), 0o600); err != nil {
		t.Fatal(err)
	}
	installFile(t, p.d2, packageWith(t, "1.0.0", "", ""), "/root/lvs-agent.deb", 0o644)
	shell(t, p.d2, `
		DEBIAN_FRONTEND=noninteractive apt-get install --yes /root/lvs-agent.deb
		mkdir /root/d1
		tar -C /root/d1 -xf /root/d1.tar
		lvs-agent init --dir /etc/lvs-agent --name d2 --address 198.51.100.12 --join /root/d1
		rm -r /root/d1*
		systemctl start lvs-agent
		systemctl is-enabled lvs-agent`)
}

// joinAgents installs and initializes the agents, and starts that of d2.
func (p *pair) joinAgents(t *testing.T) {
	t.Helper()
	p.joinAgentsOf(t, packageWith(t, "1.0.0", "", ""))
}

func (p *pair) installPackage(t *testing.T, deb string) {
	t.Helper()
	for _, d := range p.running {
		installFile(t, d, deb, "/root/lvs-agent.deb", 0o644)
		shell(t, d, "dpkg --install /root/lvs-agent.deb")
	}
}

func (p *pair) joinAgentsOf(t *testing.T, deb string) {
	t.Helper()
	p.installPackage(t, deb)
	shell(t, p.d1, "lvs-agent init")
	admitted := make(chan error, 1)
	shell(t, p.d2, admit(t, p.d1, guideCommand{line: "lvs-agent admit"}, admitted))
	if err := <-admitted; err != nil {
		t.Fatal(err)
	}
}

// eventually polls slowly, because each attempt starts several processes in a VM.
func (*pair) eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(recoveryTimeout); !is(); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			t.Fatalf("after %s it is not so that %s", recoveryTimeout, what)
		}
	}
}

func (p *pair) waitForHolder(t *testing.T, name string) {
	t.Helper()
	p.eventually(t, "only "+name+" has the VIP", func() bool { return slices.Equal(p.holders(t), []string{name}) })
}

// waitUntilWell waits until no director reports a problem.
func (p *pair) waitUntilWell(t *testing.T) {
	t.Helper()
	for _, m := range p.running {
		shell(t, m, "for _ in $(seq 60); do lvs-agent status --cluster --check >/dev/null && exit; sleep 1; done; lvs-agent status --cluster --check")
	}
}

// wantSettled is the ending of a test that follows a guide: no director reports a problem, and a plan has neither changes nor
// warnings.
func (p *pair) wantSettled(t *testing.T, g guide) {
	t.Helper()
	p.waitUntilWell(t)
	plan := g.run(t, guideCommand{prompt: "$", line: "terraform plan -detailed-exitcode -no-color", prints: "No changes."})
	if len(director.Warnings(plan)) > 0 {
		t.Errorf("the plan warns:\n%s", plan)
	}
}

// configure sends both directors what Terraform would send.
func (p *pair) configure(t *testing.T) {
	t.Helper()
	for d, server := range map[*machine.Machine]string{p.d1: "192.0.2.21:80", p.d2: "192.0.2.22:80"} {
		p.put(t, d, "virtual-servers/web", `{"address":"192.0.2.100","port":80,"protocol":"tcp","scheduler":"wlc",
			"forwarding_method":"dr","health_check":{"interval":"20s","timeout":"10s","tcp":{}}}`)
		p.put(t, d, "virtual-servers/web/real-servers/"+server, `{"weight":1}`)
	}
	p.advertise(t, "1s")
}

// advertise sets the advertisement interval.
func (p *pair) advertise(t *testing.T, interval string) {
	t.Helper()
	for _, d := range []*machine.Machine{p.d1, p.d2} {
		priority := map[*machine.Machine]int{p.d1: 150, p.d2: 100}[d]
		p.put(t, d, "vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"advertisement_interval":%q,"virtual_addresses":["192.0.2.100/24"]}`, priority, interval))
	}
}

// put sends a request to a director's API, from d1, where the token is.
func (p *pair) put(t *testing.T, d *machine.Machine, path, body string) {
	t.Helper()
	address := map[*machine.Machine]string{p.d1: "198.51.100.11", p.d2: "198.51.100.12"}[d]
	shell(t, p.d1, fmt.Sprintf(`
		cd /etc/lvs-agent
		curl --fail-with-body --silent --show-error --cacert ca.pem --oauth2-bearer "$(cat token)" \
			--request PUT --data '%s' https://%s:8443/v1/%s`, body, address, path))
}

// startClient starts the real servers and the client.
func (p *pair) startClient(t *testing.T, network *lab.Network) {
	t.Helper()
	for name, address := range map[string]string{"via-d1": "192.0.2.21/24", "via-d2": "192.0.2.22/24"} {
		host := network.Host(t, name, address)
		if err := host.RealServerDR(virtualAddress); err != nil {
			t.Fatal(err)
		}
		traffic.ServeWeb(t, host, 80)
	}
	client := network.Host(t, "client", "192.0.2.1/24")
	p.client = traffic.NewProbe(client, netip.AddrPortFrom(virtualAddress, 80), 40*time.Millisecond)
	p.stopClient = lab.Background(t, p.client.Run)
	stop, err := traffic.Capture(client, unix.ETH_P_IP, p.adverts.see)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = stop() })
}

// adverts measures the time between two VRRP adverts of d1.
type adverts struct {
	mu   sync.Mutex
	last time.Time
	gap  time.Duration
}

func (a *adverts) see(at time.Time, frame []byte) {
	const ethernet, protocol, source, vrrp = 14, 9, 12, 112
	packet := frame[min(ethernet, len(frame)):]
	if len(packet) < 20 || packet[protocol] != vrrp || packet[source+3] != 11 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.last.IsZero() {
		a.gap = max(a.gap, at.Sub(a.last))
	}
	a.last = at
}

// reset forgets all gaps until now.
func (a *adverts) reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.gap = 0
}

// longestGap returns the longest gap, and counts the one that has not ended.
func (a *adverts) longestGap() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return max(a.gap, time.Since(a.last))
}

// logJournals logs what agents and keepalived have logged if the test has failed.
func (p *pair) logJournals(t *testing.T) {
	t.Helper()
	if !t.Failed() {
		return
	}
	for _, m := range p.running {
		text, err := m.Output(t.Context(), "journalctl", "--no-pager", "--output=short-precise", "--unit=lvs-agent", "--unit=keepalived")
		t.Logf("journal of %s: %v\n%s", m.Name(), err, text)
	}
}
