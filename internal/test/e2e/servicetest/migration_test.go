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
	migrationGuide   = "../../../../templates/guides/migrating.md.tmpl"
	drillGuide       = "../../../../templates/guides/serving.md.tmpl"
	migrationExample = "../../../../examples/migrate-from-keepalived"
)

// migration is a pair of directors with Debian's keepalived, and the Terraform host that migrates them.
type migration struct {
	*pair
	guide
	connections *traffic.Connections
	// tables are what keepalived has put into the kernels.
	tables map[*machine.Machine]string
	// join is the command that d1 has printed for d2, and admitted gets the result of d1's command.
	join     string
	admitted chan error
}

// The test runs the commands of the guide, line by line, while clients send requests and hold connections open: from
// keepalived to agents, and back.
func TestMigrationFromKeepalivedBreaksNothing(t *testing.T) {
	testmark.Long(t)
	steps := guideSteps(t, migrationGuide)
	back := len(steps) - 1
	if steps[back].title != "Rollback" {
		t.Fatalf("the guide's last commands are in %q, and not in the way back", steps[back].title)
	}
	m := newMigration(t)
	defer m.logJournals(t)

	m.follow(t, steps[:stepsThatOnlyVerify])
	m.wantShortcutsRejected(t)
	m.follow(t, steps[stepsThatOnlyVerify:back])
	m.follow(t, []guideStep{failoverAndReturn(t)})
	m.wantAllAsBefore(t)
	m.wantProtected(t)
	m.wantAfterReboot(t, "lvs-agent", "keepalived")
	m.follow(t, steps[back:])
	m.wantAllAsBefore(t)
	m.wantAfterReboot(t, "keepalived", "lvs-agent")
	t.Logf("longest time between two answers: %d ms; all %d connections were kept", m.client.Gap().Milliseconds(),
		connectionCount)
}

const connectionCount = 10

// stepsThatOnlyVerify is how many steps of the guide leave keepalived running.
const stepsThatOnlyVerify = 2

// failoverAndReturn returns the two moves of the drill that the guide links to.
func failoverAndReturn(t *testing.T) guideStep {
	t.Helper()
	const title = "Failover drill"
	moves := slices.DeleteFunc(stepCommands(t, drillGuide, title), func(c guideCommand) bool {
		return !strings.HasPrefix(c.line, "lvs-agent failover")
	})
	if len(moves) != 2 {
		t.Fatalf("the drill has the moves %v, want a failover and its undo", moves)
	}
	return guideStep{title: title, commands: moves}
}

func TestMigrationTakesSixteenCommands(t *testing.T) {
	t.Parallel()
	// The guide links to the command that copies the credentials, and to the drill.
	commands := 1 + len(failoverAndReturn(t).commands)
	for _, step := range guideSteps(t, migrationGuide) {
		if step.title != "Rollback" {
			commands += len(step.commands)
		}
	}
	if commands > 16 {
		t.Errorf("the guide has %d commands", commands)
	}
}

// wantShortcutsRejected runs commands too early, while keepalived runs on both directors.
func (m *migration) wantShortcutsRejected(t *testing.T) {
	t.Helper()
	m.run(t, guideCommand{prompt: "d1#", line: "! lvs-agent replace-keepalived 2>&1", prints: "migrate the backup first"})
	m.run(t, guideCommand{prompt: "$", line: "! TF_VAR_auth_pass=2222 terraform plan 2>&1", prints: "the password differs"})
	m.run(t, guideCommand{prompt: "$", line: "! terraform apply 2>&1", prints: "replace-keepalived"})
	m.wantAllAsBefore(t)
}

// wantProtected checks that the agents run the notify script, and that nothing is left to do.
func (m *migration) wantProtected(t *testing.T) {
	t.Helper()
	m.wantSettled(t, m.guide)

	// keepalived's last notification on d1 was STOP.
	m.run(t, guideCommand{prompt: "d1#", line: "cat /run/vrrp-web.state", prints: "MASTER"})
	for _, d := range m.running {
		shell(t, d, "! systemctl is-failed keepalived")
		if output := shell(t, d, "lvs-agent status"); strings.Contains(output, "WARNING") {
			t.Errorf("there are warnings:\n%s", output)
		}
	}
}

func newMigration(t *testing.T) *migration {
	t.Helper()
	network := lab.Start(t)
	m := &migration{pair: bootPair(t, network, nil), tables: map[*machine.Machine]string{}}

	// keepalived assumes that servers are up, so a check that began before them could still give them weight 0 after the wait below.
	startMigrationServers(t, network)
	for _, d := range m.running {
		installFile(t, d, filepath.Join(migrationExample, d.Name(), "keepalived.conf"), "/etc/keepalived/keepalived.conf", 0o644)
		installFile(t, d, filepath.Join(migrationExample, d.Name(), "notify.sh"), "/etc/keepalived/notify.sh", 0o755)
		shell(t, d, "systemctl enable --now keepalived")
	}
	for _, d := range m.running {
		m.eventually(t, d.Name()+" has both servers of both services", func() bool {
			m.tables[d] = sortedTable(t, d)
			return strings.Count(m.tables[d], "-a ") == 4 && !strings.Contains(m.tables[d], "-w 0")
		})
	}
	m.startClients(t, network)
	m.installPackage(t, packageWith(t, "1.0.0", "", ""))
	m.guide = newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), t.TempDir(), m.running...)
	return m
}

func startMigrationServers(t *testing.T, network *lab.Network) {
	t.Helper()
	for i, name := range []string{"rs1", "rs2"} {
		host := network.Host(t, name, fmt.Sprintf("192.0.2.%d/24", 21+i))
		if err := host.RealServerDR(virtualAddress); err != nil {
			t.Fatal(err)
		}
		traffic.ServeWeb(t, host, 80)
		echo, err := traffic.ListenEcho(t.Context(), host, netip.MustParseAddrPort("0.0.0.0:5672"))
		if err != nil {
			t.Fatal(err)
		}
		lab.Background(t, echo.Run)
	}
}

// startClients starts clients that send requests and hold connections open. Both services must have their servers.
func (m *migration) startClients(t *testing.T, network *lab.Network) {
	t.Helper()
	client := network.Host(t, "client", "192.0.2.1/24")
	m.client = traffic.NewProbe(client, netip.AddrPortFrom(virtualAddress, 80), 40*time.Millisecond)
	lab.Background(t, m.client.Run)
	m.waitForHolder(t, "d1")
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	if err := m.client.WaitForAnswers(ctx, 5); err != nil {
		t.Fatal(err)
	}
	var err error
	if m.connections, err = traffic.Connect(ctx, client, netip.AddrPortFrom(virtualAddress, 5672), connectionCount); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.connections.Close)
	m.waitForSync(t, m.d2)
	m.client.Reset()
}

// waitForSync waits until a director knows all connections that are open. After a boot that takes 50 packets of each.
func (m *migration) waitForSync(t *testing.T, d *machine.Machine) {
	t.Helper()
	m.eventually(t, d.Name()+" knows all connections", func() bool {
		return len(openConnection.FindAllString(shell(t, d, "ipvsadm -Lnc"), -1)) >= connectionCount
	})
}

// openConnection matches a long-lived connection in ipvsadm's list, which also contains the probe's short ones.
var openConnection = regexp.MustCompile(`ESTABLISHED.* 192\.0\.2\.100:(7|5672) `)

// waitForHolder waits until only one director has the address.
func (m *migration) waitForHolder(t *testing.T, name string) {
	t.Helper()
	m.eventually(t, "the address is on "+name+" alone", func() bool { return slices.Equal(m.holders(t), []string{name}) })
}

// wantResponses checks that no connection has broken, that all get responses, and that no client had to wait.
func (m *migration) wantResponses(t *testing.T, when string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	if err := m.connections.WaitForAnswers(ctx); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	if err := m.client.WaitForAnswers(ctx, 5); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	if gap := m.client.Gap(); gap > maxGap {
		t.Fatalf("%s: clients had no answer for %s", when, gap)
	}
}

// wantAllAsBefore checks that d1 is active, and that the kernels have the tables that keepalived made at first.
func (m *migration) wantAllAsBefore(t *testing.T) {
	t.Helper()
	m.waitForHolder(t, "d1")
	for _, d := range m.running {
		m.eventually(t, d.Name()+" has keepalived's table", func() bool { return sortedTable(t, d) == m.tables[d] })
	}
	m.wantResponses(t, "at the end")
}

// wantAfterReboot reboots d2, and checks that the one service runs after that and the other does not.
func (m *migration) wantAfterReboot(t *testing.T, runs, rests string) {
	t.Helper()
	if err := m.d2.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := m.d2.WaitBooted(t.Context()); err != nil {
		t.Fatal(err)
	}
	shell(t, m.d2, fmt.Sprintf("systemctl is-active %s; ! systemctl is-active %s", runs, rests))
	m.waitForSync(t, m.d2)
	m.wantAllAsBefore(t)
}

// follow runs the commands of some steps, and checks the clients after each command that can change a director.
func (m *migration) follow(t *testing.T, steps []guideStep) {
	t.Helper()
	for _, step := range steps {
		t.Log(step.title)
		for _, c := range step.commands {
			began := time.Now()
			m.runAsOperator(t, c)
			took := time.Since(began)
			// A check takes two seconds, and covers all commands since the previous check.
			if c.prompt != "$" || strings.Contains(c.line, "terraform apply") {
				m.wantResponses(t, c.line)
			}
			t.Logf("%5.1f s, longest gap so far %4d ms: %s %s", took.Seconds(), m.client.Gap().Milliseconds(), c.prompt, c.line)
		}
	}
}

// runAsOperator runs a command of the guide, and does what the text around it asks for.
func (m *migration) runAsOperator(t *testing.T, c guideCommand) (output string) {
	t.Helper()
	switch loop := hostLoop.FindStringSubmatch(c.line); {
	case loop != nil:
		for host := range strings.FieldsSeq(loop[1]) {
			m.run(t, guideCommand{prompt: c.prompt, line: strings.ReplaceAll(loop[2], "$host", host)})
		}
		return ""
	case strings.HasPrefix(c.line, "lvs-agent convert"):
		c.line += " || [ $? = 3 ]" // there are TODOs
	case strings.HasPrefix(c.line, "export "):
		m.run(t, guideCommand{prompt: "$", line: copyCredentials(t)})
		c.line = strings.Replace(c.line, "YOUR_AUTH_PASS", "1111", 1)
	case c.line == "lvs-agent status":
		c.prints = "backup"
	case strings.HasSuffix(c.line, "--admit"):
		m.admitted = make(chan error, 1)
		m.join = admit(t, m.d1, c, m.admitted)
		return ""
	case strings.Contains(c.line, "--join"):
		if shown, _, _ := strings.Cut(c.line, "…"); !strings.HasPrefix(m.join, shown) {
			t.Fatalf("the guide has %s, and d1 prints %s", c.line, m.join)
		}
		output = m.run(t, guideCommand{prompt: c.prompt, line: m.join})
		must(t, <-m.admitted)
		return output
	case strings.HasPrefix(c.line, "lvs-agent failover") && !strings.Contains(c.line, "--undo"):
		m.waitForHolder(t, strings.TrimSuffix(c.prompt, "#"))
	}
	return m.run(t, c)
}

var hostLoop = regexp.MustCompile(`^for host in (.*); do (.*); done$`)

func sortedTable(t *testing.T, d *machine.Machine) string {
	t.Helper()
	return shell(t, d, "ipvsadm -Sn | sort")
}
