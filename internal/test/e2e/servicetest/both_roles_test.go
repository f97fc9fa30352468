package servicetest

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const bothRolesExample = "../../../../examples/directors-are-servers"

// bothRoles is two VMs that are both directors and real servers, under continuous client traffic.
type bothRoles struct {
	migration
	echo netip.AddrPort
}

// Each VM responds with its name on port 80, and echoes on port 7. Debian always includes Perl.
const (
	server = `use IO::Select;
use IO::Socket::INET;
my ($port, $name) = @ARGV;
my $listener = IO::Socket::INET->new(LocalPort => $port, Listen => 99, ReuseAddr => 1) or die $!;
my $all = IO::Select->new($listener);
while (1) {
	for my $c ($all->can_read) {
		if ($c == $listener) {
			my $client = $c->accept;
			$all->add($client) if $client;
			next;
		}
		my $length = sysread $c, my $text, 4096;
		syswrite $c, $port == 80 ? "HTTP/1.0 200 OK\r\n\r\n$name\n" : $text if $length;
		next if $length && $port != 80;
		$all->remove($c);
		close $c;
	}
}
`
	// permanent makes the example's setup persistent, as its page describes.
	permanent = `
printf 'net.ipv4.conf.all.%s\n' arp_ignore=1 arp_announce=2 >/etc/sysctl.d/real-server.conf
printf '[Match]\nName=lo\n[Network]\nAddress=192.0.2.100/32\n' >/etc/systemd/network/lo.network
sync`
	serverUnit = "[Service]\nExecStart=perl /srv/server %i %H\n[Install]\nWantedBy=multi-user.target\n"
	// echoService is a second service, for connections that stay open.
	echoService = `
cat >echo.tf <<'END'
resource "lvs_virtual_server" "echo" {
  name              = "echo"
  address           = "192.0.2.100"
  port              = 7
  forwarding_method = "dr"
  health_check      = { tcp = {} }
  follow            = lvs_vrrp_instance.web.name
}

resource "lvs_real_server" "echo" {
  for_each       = var.machines
  virtual_server = lvs_virtual_server.echo.name
  address        = each.value.address
  port           = 7
}
END`
)

// The test runs the commands of the example's page on two VMs, and triggers every kind of failover.
func TestDirectorsThatAreRealServersKeepTheirClients(t *testing.T) {
	testmark.Full(t, "examples.TestExamples/directors-are-servers", "pairtest.TestTakeoverBetweenDirectorsThatAreRealServers",
		"TestClientsAreServedThroughMaintenanceAndAPowerCut", "TestScriptsInTheService")
	b := newBothRoles(t)
	defer b.logJournals(t)
	for _, event := range []struct {
		name, on, script, active string
	}{
		{"handover", "d1", "lvs-agent failover web", "d2"},
		{"the way back", "d1", "lvs-agent failover web --undo", "d1"},
		{"stop", "d1", "systemctl stop lvs-agent", "d2"},
		{"start", "d1", "systemctl start lvs-agent", "d1"},
		{"restart of the backup", "d2", "systemctl restart lvs-agent", "d1"},
		{"crash", "d1", crash, "d1"},
	} {
		t.Run(event.name, func(t *testing.T) {
			b.client.Reset()
			shell(t, b.machine(event.on), event.script)
			b.waitForActive(t, event.active)
			b.wantResponses(t, event.name)
			t.Logf("longest time between two answers: %s; %d requests failed", b.client.Gap(), b.client.Failures())
			b.wantServedBy(t, "d1", "d2")
		})
	}
	b.connections.Close() // some end at d1

	if err := b.d1.PowerCut(); err != nil {
		t.Fatal(err)
	}
	b.running = []*machine.Machine{b.d2}
	b.waitForActive(t, "d2")
	b.wantServedBy(t, "d2")
	if err := machine.PowerOn(t.Context(), b.d1); err != nil {
		t.Fatal(err)
	}
	b.running = []*machine.Machine{b.d1, b.d2}
	b.waitForActive(t, "d1")
	b.wantServedBy(t, "d1", "d2")
	shell(t, b.d1, "lvs-agent failover web")
	b.waitForActive(t, "d2")
	b.wantServedBy(t, "d1", "d2")
}

// crash kills the agent, and returns when systemd has started another one.
const crash = `
pid() { systemctl show --property=MainPID --value lvs-agent; }
before=$(pid)
systemctl kill --signal=KILL lvs-agent
while [ "$(pid)" = "$before" ] || ! systemctl is-active lvs-agent; do sleep 0.1; done
`

func newBothRoles(t *testing.T) *bothRoles {
	t.Helper()
	network := lab.Start(t)
	b := &bothRoles{migration{pair: bootPair(t, network, nil)}, netip.AddrPortFrom(virtualAddress, 7)}
	defer b.logJournals(t)
	b.joinAgents(t)
	for _, m := range b.running {
		for file, text := range map[string]string{"/srv/server": server, "/etc/systemd/system/server@.service": serverUnit} {
			if err := m.WriteFile(t.Context(), file, strings.NewReader(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		shell(t, m, "systemctl enable --now server@80 server@7 lvs-agent")
	}
	g := newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), bothRolesExample, b.running...)
	g.run(t, guideCommand{prompt: "$", line: echoService})
	g.run(t, guideCommand{prompt: "$", line: copyCredentials(t)})
	for _, step := range guideSteps(t, bothRolesExample+"/README.md") {
		for _, c := range step.commands {
			t.Logf("%s %s\n%s", c.prompt, c.line, g.run(t, c))
		}
	}
	for _, m := range b.running {
		shell(t, m, permanent)
	}
	client := network.Host(t, "client", "192.0.2.1/24")
	b.client = traffic.NewProbe(client, netip.AddrPortFrom(virtualAddress, 80), 100*time.Millisecond)
	lab.Background(t, b.client.Run)
	b.waitForActive(t, "d1")
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	var err error
	if b.connections, err = traffic.Connect(ctx, client, b.echo, connectionCount); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.connections.Close)
	return b
}

func (b *bothRoles) machine(name string) *machine.Machine {
	if name == "d1" {
		return b.d1
	}
	return b.d2
}

// waitForActive waits until only one VM has the services, and has the VIP on an interface other than lo.
func (b *bothRoles) waitForActive(t *testing.T, name string) {
	t.Helper()
	b.eventually(t, name+" alone is active", func() bool {
		for _, m := range b.running {
			has := shell(t, m, "ip -oneline address show dev eth0 to 192.0.2.100; ipvsadm -Sn") != ""
			if has != (m.Name() == name) {
				return false
			}
		}
		return true
	})
}

// wantServedBy waits until no new connection fails, and each of these VMs responds.
func (b *bothRoles) wantServedBy(t *testing.T, names ...string) {
	t.Helper()
	b.eventually(t, fmt.Sprintf("%q answer, and nobody fails", names), func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
		defer cancel()
		b.client.Reset()
		if err := b.client.WaitForAnswers(ctx, 40); err != nil {
			t.Fatal(err)
		}
		return b.client.Failures() == 0 && slices.Equal(slices.Sorted(maps.Keys(b.client.Answers())), names)
	})
}
