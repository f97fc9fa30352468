package servicetest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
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
	tutorialExample   = "../../../../examples/getting-started"
	tutorialInterface = "ens3"
	tutorialPort      = 8080
)

// tutorialPages create the VIP, and then balance a service on it.
var tutorialPages = []string{"../../../../templates/guides/getting-started.md.tmpl", balancingGuide}

// Besides the proxy's own setup and certificate, the first apply is at most the eighth command.
func TestGettingStartedTakesEightCommands(t *testing.T) {
	t.Parallel()
	all := stepCommands(t, tutorialPages[0], "1. Install the agents", "3. Create the VIP")
	if n := 1 + slices.IndexFunc(all, func(c guideCommand) bool { return strings.HasPrefix(c.line, "terraform apply") }); n == 0 || n > 8 {
		t.Errorf("the first apply is command %d: %v", n, all)
	}
}

func TestGettingStartedKeepsTheTokenPrivate(t *testing.T) {
	t.Parallel()
	director, home := t.TempDir(), t.TempDir()
	run := func(dir, program, script string) string {
		cmd := exec.CommandContext(t.Context(), program, "-ec", "umask 022\n"+script)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+dir)
		output, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	run(director, "sh", "umask 077; mkdir etc; echo CA >etc/ca.pem; echo secret >etc/token")

	copying := withoutSSH(strings.ReplaceAll(copyCredentials(t), "/etc/lvs-agent", "etc"), func(_, script string) string {
		output := run(director, "sh", script)
		if exposed := run(director, "sh", "find . -type f -perm /077"); exposed != "" {
			t.Errorf("other users of the director can read %s", exposed)
		}
		return output
	})

	got := run(home, "bash", "mkdir .terraform.d\n"+copying+"\ncd .terraform.d; cat ca.pem token; stat -c %a token")
	if want := "CA\nsecret\n600\n"; got != want {
		t.Errorf("the files and the token's mode are %q, want %q", got, want)
	}
	if left := run(director, "sh", "ls"); left != "etc\n" {
		t.Errorf("the director is left with %q", left)
	}
}

// The test runs the commands of the guide, line by line, on two VMs that have nothing but the package. The last step cuts
// the active director's power.
func TestGettingStartedEndsWithAServiceThatSurvives(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	network := lab.Start(t)
	p := bootPair(t, network, nil, func(m *machine.Machine) { m.RenameInterfaces(tutorialInterface) })
	defer p.logJournals(t)
	g := p.prepareTutorial(t, network)
	p.followTutorial(t, g, tutorialCommands(t))
	g.run(t, guideCommand{prompt: "$", line: "terraform plan", prints: "No changes."})
	wantRejectionOnTheStatusPage(t, g)
	if found := shell(t, p.d2, "ls /etc/lvs-agent"); found != "agent.hcl\nca.pem\nreader.pem\nserver-key.pem\nserver.pem\ntokens\n" {
		t.Errorf("d2 has got\n%s", found)
	}
	wantValidateAsTheService(t, p.d1)
	p.wantSettled(t, g)
	p.pullThePlug(t)
}

func TestGettingStartedRealServerSurvivesAReboot(t *testing.T) {
	testmark.Full(t, "TestGettingStartedEndsWithAServiceThatSurvives")
	t.Parallel()
	m, err := machine.Add(lab.Start(t), "rs1", netip.MustParsePrefix("192.0.2.21/24"))
	must(t, err)
	must(t, machine.PowerOn(t.Context(), m))
	installFile(t, m, vipUnit, "/etc/systemd/system/vip.service", 0o644)
	shell(t, m, stepCommands(t, balancingGuide, directRouting.section)[0].line)
	must(t, m.Reboot(t.Context()), m.WaitBooted(t.Context()))
	got := shell(t, m, "ip -brief address show lo; sysctl -n net.ipv4.conf.all.arp_ignore net.ipv4.conf.all.arp_announce")
	if !strings.Contains(got, " 192.0.2.100/32") || !strings.HasSuffix(got, "\n1\n2\n") {
		t.Errorf("after a reboot, the addresses and ARP settings are:\n%s", got)
	}
}

// tutorialCommands returns the commands of Getting Started, and then those that add a balanced service to its pair.
func tutorialCommands(t *testing.T) (all []guideCommand) {
	t.Helper()
	for _, step := range guideSteps(t, tutorialPages[0]) {
		all = append(all, step.commands...)
	}

	setInterface := stepCommands(t, balancingGuide, "3. Configure Terraform")[0]
	all = append(all, setInterface)

	// This pair already has its instance and checks, and serves more ports.
	onProxyPair := strings.NewReplacer("5 added", "3 added", "to 192.0.2.100:8080", "…")
	for _, c := range stepCommands(t, balancingGuide, "5. Create the service", "9. Fail over", "6. Make a mistake") {
		c.transcript = onProxyPair.Replace(c.transcript)
		all = append(all, c)
	}
	return all
}

var vrrpInstanceBlock = regexp.MustCompile(`(?s)resource "lvs_vrrp_instance".*?\n}\n`)

// addBalancedService saves web.tf as the load balancing tutorial describes it for the pair from Getting Started.
func addBalancedService(t *testing.T, g guide) {
	t.Helper()
	text, err := os.ReadFile(directRouting.configuration())
	must(t, err, os.WriteFile(filepath.Join(g.shell.Dir(), "web.tf"), vrrpInstanceBlock.ReplaceAll(text, nil), 0o600))
}

// copyCredentials returns the tutorial's command that copies them to the Terraform host.
func copyCredentials(t *testing.T) string {
	t.Helper()
	all := tutorialCommands(t)
	i := slices.IndexFunc(all, func(c guideCommand) bool { return strings.HasSuffix(c.line, "~/.terraform.d") })
	if i < 0 {
		t.Fatalf("no command copies the credentials: %v", all)
	}
	return all[i].line
}

// guideBlock returns the commands after a sentence of the tutorial, from each page that has it.
func guideBlock(t *testing.T, after string) string {
	t.Helper()
	pattern := regexp.MustCompile(regexp.QuoteMeta(after) + "\n\n```(?:shell)?\n([^`]+)")

	var commands []byte
	for _, page := range tutorialPages {
		text, err := os.ReadFile(page)
		must(t, err)
		if block := pattern.FindSubmatch(text); block != nil {
			commands = append(commands, block[1]...)
		}
	}

	if commands == nil {
		t.Fatalf("the guide has no commands after %q", after)
	}
	return string(commands)
}

// prepareTutorial adds the other hosts. The real servers are namespaces, which run the commands of their unit.
func (p *pair) prepareTutorial(t *testing.T, network *lab.Network) guide {
	t.Helper()
	for name, address := range map[string]string{"rs1": "192.0.2.21/24", "rs2": "192.0.2.22/24"} {
		host := network.Host(t, name, address)
		_, err := host.Output(t.Context(), "sh", "-c", "sed -n s/^ExecStart=//p "+vipUnit+" | sh -e")
		must(t, err)
		traffic.ServeWeb(t, host, tutorialPort)
	}
	p.client = traffic.NewProbe(network.Host(t, "client", "192.0.2.1/24"), netip.AddrPortFrom(virtualAddress, tutorialPort), 40*time.Millisecond)
	g := newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), tutorialExample, p.running...)
	g.shell.Setenv("TF_CLI_ARGS", "-no-color")
	return g
}

// followTutorial runs commands, compares their output with the page, and waits until the client is served. The log has the
// output to copy to the page.
func (p *pair) followTutorial(t *testing.T, g guide, commands []guideCommand) {
	t.Helper()
	admitted, join := make(chan error, 1), ""
	for _, c := range commands {
		began, output := time.Now(), ""
		switch {
		case strings.Contains(c.line, "scp bin/packages/"): // the VMs have no SSH
			for _, m := range p.running {
				installFile(t, m, packageWith(t, "1.0.0", "", ""), "/root/lvs-agent.deb", 0o644)
			}
		case strings.HasPrefix(c.line, copyCertificate):
			p.setUpProxies(t, g, "nginx")
		case c.line == "lvs-agent status --cluster", strings.HasSuffix(c.line, "https://192.0.2.100/"):
			output = g.awaitShown(t, c)
		case strings.HasSuffix(c.line, "--admit"): // which waits for the next command
			join = admit(t, p.d1, c, admitted)
		case join != "":
			if shown, _, _ := strings.Cut(c.line, "…"); !strings.HasPrefix(join, shown) {
				t.Fatalf("the guide has %s, and admit prints %s", c.line, join)
			}
			c.line, join = join, ""
			output = g.runShown(t, c)
			must(t, <-admitted)
		default:
			output = g.runShown(t, c)
		}
		t.Logf("%5.1f s: %s %s\n%s", time.Since(began).Seconds(), c.prompt, c.line, output)
		if strings.HasPrefix(c.line, "terraform apply") { // all later ones include the service
			addBalancedService(t, g)
		}
	}
	p.stopClient = lab.Background(t, p.client.Run)
	p.waitForBothServers(t)
}

// copyCertificate starts the last command with a prompt in the tutorial's setup of the proxy.
const copyCertificate = "scp vip.pem"

// setUpProxies copies the tutorial's certificate to the VMs, which have no SSH, and runs its commands for a proxy.
func (p *pair) setUpProxies(t *testing.T, g guide, proxy string) {
	t.Helper()
	page, err := os.ReadFile(tutorialPages[0])
	must(t, err)
	configure := regexp.MustCompile("(?s)apt install " + proxy + "\n```\n.*?```shell\n([^`]+)").FindSubmatch(page)
	if configure == nil {
		t.Fatalf("the tutorial does not configure %s", proxy)
	}

	for _, m := range p.running {
		installFile(t, m, filepath.Join(g.shell.Dir(), "vip.pem"), "/root/vip.pem", 0o600)
		// The image has the package, with its service disabled.
		shell(t, m, fmt.Sprintf("cd /root\nsystemctl enable --now %s\n%s", proxy, configure[1]))
	}
}

// wantRejectionOnTheStatusPage opens the page with the tutorial's credentials, and reads its stream.
func wantRejectionOnTheStatusPage(t *testing.T, g guide) {
	t.Helper()
	const curl = `cd ~/.terraform.d; curl -sN --max-time 30 --noproxy '*' --cacert ca.pem https://192.0.2.11:8443`
	g.run(t, guideCommand{prompt: "$", line: "(" + curl + "/ -H 'Accept: text/html')", prints: `id="events"`})
	g.run(t, guideCommand{prompt: "$", line: "(" + curl + `/page/live --oauth2-bearer "$(cat token)") | grep -m1 'rejected a change'`,
		prints: "virtual server web: rejected a change by terraform from 192.0.2.2 (health_check.http.path"})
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

// wantValidateAsTheService checks that validate, run as root, reports what the service's user cannot do.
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

// waitForBothServers waits until each real server has responded to the client.
func (p *pair) waitForBothServers(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	for got := p.client.Answers(); got["rs1"] == 0 || got["rs2"] == 0; got = p.client.Answers() {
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
		if err == nil && (status != 0 || missingLine(c.transcript, all.String()) != "") {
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
