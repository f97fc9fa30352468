package servicetest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// outcome is what an event on d1 leads to.
type outcome struct {
	active string // the only director with the VIP afterward
	served string // the real servers that responded, from just before the event until its end
}

var (
	stays   = outcome{"d1", "via-d1"}
	leaves  = outcome{"d2", "via-d1 via-d2"}
	returns = outcome{"d1", "via-d1 via-d2"} // also where it leaves first
)

// maxGap is the longest acceptable outage on a slow host. A graceful handover takes well under a second, and a takeover
// after a crash slightly more than three 200 ms intervals.
const maxGap = 3 * time.Second

// recoveryTimeout is how long a pair may take to serve again after an event, on a slow host. It is less than the two minutes
// for which systemd waits for a network that does not come.
const recoveryTimeout = 100 * time.Second

// Maintenance of a director interrupts clients for a moment at most: see upgrading.md.
func TestClientsAreServedThroughMaintenanceAndAPowerCut(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.waitForActive(t, "d1")
	d1 := func(script string) func(*testing.T) {
		return func(t *testing.T) { shell(t, p.d1, script) }
	}
	start := d1("systemctl start lvs-agent")

	var gaps strings.Builder
	for _, event := range []struct {
		name   string
		action func(*testing.T)
		want   outcome
	}{
		{"package in the place of the released version", p.upgradePackage("1.0.0"), stays},
		// The interface loses its own address for a second or two on a slow host. The director stays active for three
		// advertisement intervals, which are still 1 s at this point.
		{"restart of systemd-networkd", d1("systemctl restart systemd-networkd"), stays},
		{"deletion of a drop-in as doctor advises", p.followDoctor, stays},
		{"stop after the upgrade", p.stop, leaves},
		{"start with the unit of the package", d1(`
			systemctl start lvs-agent
			systemctl show --property=FragmentPath --value lvs-agent | grep '^\(/usr\)\?/lib/'`), returns},
		{"IPVS timeouts", p.setTimeouts, stays},
		{"package under a policy that forbids restarts", p.installUnderPolicy, stays},
		{"package of the next version", p.upgradePackage("1.1.0"), stays},
		{"package of an agent that does not know the state", p.rejectOlderPackage, stays},
		{"an advertisement interval of 200 ms", func(t *testing.T) { p.advertise(t, "200ms") }, stays},
		{"restart", d1("systemctl restart lvs-agent"), returns},
		{"upgrade", d1(takeOver("lvs-agent upgrade")), stays},
		{"stop after an upgrade", p.stop, leaves},
		{"start after that", start, returns},
		{"reboot without the management network", p.rebootWithoutManagement, returns},
		{"the management network comes back", p.restoreManagement, stays},
		{"power cut", p.powerCut, leaves},
	} {
		t.Run(event.name, func(t *testing.T) {
			defer p.logJournals(t)
			p.client.Reset()
			p.adverts.reset()
			ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
			defer cancel()
			if err := p.client.WaitForAnswers(ctx, 1); err != nil {
				t.Fatal(err)
			}
			event.action(t)
			p.waitForActive(t, event.want.active)
			gap := p.client.Gap()
			fmt.Fprintf(&gaps, "%-45s %5d ms\n", event.name, gap.Milliseconds())
			if gap > maxGap {
				t.Errorf("clients had no answer for %s", gap)
			}
			if served := strings.Join(slices.Sorted(maps.Keys(p.client.Answers())), " "); served != event.want.served {
				t.Errorf("clients were served %s, want %s", served, event.want.served)
			}
		})
	}
	t.Logf("the longest time between two answers:\n%s", &gaps)
	t.Run("log", p.readLog)
	t.Run("removal", func(t *testing.T) { removePackage(t, p.d2) })
}

// readLog runs the commands of the guide "Metrics and Logs" on d2, which has seen all that.
func (p *pair) readLog(t *testing.T) {
	shell(t, p.d2, "curl --silent --insecure https://198.51.100.12:8443/v1/status | grep 'token is required'")
	g := guide{machines: map[string]*machine.Machine{"d1": p.d2}}
	for _, step := range guideSteps(t, "../../../../templates/guides/metrics.md.tmpl") {
		for _, c := range step.commands {
			g.run(t, c)
		}
	}
}

// waitForActive waits until clients are served through a director, and only it has the address.
func (p *pair) waitForActive(t *testing.T, director string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	served := func() int { return p.client.Answers()["via-"+director] }
	for before := served(); served() == before; {
		if err := p.client.WaitForAnswers(ctx, 1); err != nil {
			t.Fatalf("through %s: %v; the address is on %q", director, err, p.holders(t))
		}
	}
	for !slices.Equal(p.holders(t), []string{director}) {
		if ctx.Err() != nil {
			t.Fatalf("the address is on %q after %s, want %s alone", p.holders(t), recoveryTimeout, director)
		}
	}
}

// holders are the directors that have the address.
func (p *pair) holders(t *testing.T) (names []string) {
	t.Helper()
	for _, m := range p.running {
		has, err := m.Has(t.Context(), virtualAddress)
		if err != nil {
			t.Fatal(err)
		}
		if has {
			names = append(names, m.Name())
		}
	}
	return names
}

// takeOver returns a script that upgrades the agent with a command. It fails unless another process with the installed
// program has taken over, and found the table as it leaves it: a service that was recreated would count from 0.
func takeOver(command string) string {
	return `
pid() { systemctl show --property=MainPID --value lvs-agent; }
connections() { ipvsadm -Ln --stats --exact | awk '$1 == "->" { print $3 }' | tail -1; }
before=$(pid)
for _ in $(seq 100); do [ "$(connections)" -gt 0 ] && break; sleep 0.1; done # the clients may have just started
table=$(ipvsadm -Sn)
served=$(connections)
[ "$served" -gt 0 ]
` + command + `
[ "$(pid)" != "$before" ]
cmp /usr/bin/lvs-agent "/proc/$(pid)/exe"
[ "$(ipvsadm -Sn)" = "$table" ]
[ "$(connections)" -ge "$served" ]
`
}

// stopScript stops the agent. It prints what the agent has wrongly left behind, and whether systemd had to kill it.
const stopScript = `
systemctl stop lvs-agent
ip -oneline address show to 192.0.2.100
pgrep --list-full lvs-agent || :
find /var/lib/lvs-agent -mindepth 1 ! -name state.db ! -name token-history.json
journalctl --sync
journalctl --quiet --cursor-file=/root/read --unit=lvs-agent | grep -E 'SIGKILL|status=9/KILL|left-over' || :
`

func (p *pair) stop(t *testing.T) {
	if left := shell(t, p.d1, stopScript); left != "" {
		t.Errorf("after the stop of d1 there is still:\n%s", left)
	}
}

// rebootWithoutManagement reboots d1 while the network of its API has no DHCP server, so that the API has no address.
func (p *pair) rebootWithoutManagement(t *testing.T) {
	shell(t, p.d1, `
		cd /etc/systemd/network
		mv eth1.network /root
		printf '[Match]\nName=eth1\n[Network]\nDHCP=ipv4\n' >eth1.network`)
	if err := p.d1.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.waitForActive(t, "d1")
	if addresses := shell(t, p.d1, "ip -oneline -4 address show dev eth1"); addresses != "" {
		t.Errorf("the management network was there: %s", addresses)
	}
}

// restoreManagement gives the network of the API its address back, and waits until the API responds there.
func (p *pair) restoreManagement(t *testing.T) {
	shell(t, p.d1, `
		mv /root/eth1.network /etc/systemd/network
		networkctl reload
		cd /etc/lvs-agent
		curl --silent --show-error --fail --retry 60 --retry-delay 1 --retry-all-errors --output /dev/null \
			--cacert ca.pem --oauth2-bearer "$(cat token)" https://198.51.100.11:8443/v1/status`)
}

// setTimeouts checks that moby/ipvs works, and logs nothing, in the sandbox of the systemd unit.
func (p *pair) setTimeouts(t *testing.T) {
	shell(t, p.d1, `
		curl --silent --show-error --fail --unix-socket /var/lib/lvs-agent/api.sock --request PUT \
			--json '{"timeouts":{"udp":"77s"}}' http://localhost/v1/ipvs-settings
		ipvsadm -L --timeout | grep ' 77$'
		! journalctl --unit lvs-agent | grep 'Running modprobe'`)
}

func (p *pair) powerCut(t *testing.T) {
	if err := p.d1.PowerCut(); err != nil {
		t.Fatal(err)
	}
	p.running = []*machine.Machine{p.d2}
}
