package provider

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// runbookSite runs the commands of the guide "Runbooks" against two agents without a kernel. All hosts share one working directory.
type runbookSite struct {
	workspace
	binary    string
	addresses map[string]string
	agents    map[string]*realAgent
	// lastToken is the file of the token that was created last.
	lastToken string
}

func newRunbookSite(t *testing.T) *runbookSite {
	t.Helper()
	s := &runbookSite{binary: filepath.Join(t.TempDir(), "lvs-agent"), addresses: map[string]string{}, agents: map[string]*realAgent{}}
	if output, err := exec.CommandContext(t.Context(), "go", "build", "-o", s.binary, "../agent/cmd/lvs-agent").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, output)
	}
	for i, name := range []string{"d1", "d2"} {
		free, err := net.Listen("tcp", fmt.Sprintf("127.0.31.%d:0", 11+i))
		if err != nil {
			t.Fatal(err)
		}
		s.addresses[name] = free.Addr().String()
		_ = free.Close()
	}
	s.workspace = terraformWorkspace(t, "", `provider "lvs" {}`+"\n")
	s.write(t, "provider.tf", `provider "lvs" { token_file = "~/.terraform.d/token" }`)
	s.env = append(s.env, "HOME="+s.dir, "LVS_CA_CERT_FILE=.terraform.d/ca.pem")
	s.on(t, "admin", "mkdir -p .terraform.d")
	s.env = append(s.env, "TF_CLI_ARGS_apply=-auto-approve", "LVS_DIRECTORS=d1=https://"+s.addresses["d1"]+",d2=https://"+s.addresses["d2"])
	return s
}

var sudoOverSSH = regexp.MustCompile(`^ssh -t (\w+) '.*sudo (.*)'$`)

// follow runs the commands under a heading.
func (s *runbookSite) follow(t *testing.T, heading string) {
	t.Helper()
	page, err := os.ReadFile("../templates/guides/runbooks.md.tmpl")
	_, section, found := strings.Cut(string(page), "## "+heading+"\n")
	if section, _, _ = strings.Cut(section, "\n## "); err != nil || !found {
		t.Fatalf("no runbook %q: %v", heading, err)
	}
	var host string
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		for line := range strings.SplitSeq(strings.ReplaceAll(strings.TrimSpace(block[1]), " && \\\n  ", "\n"), "\n") {
			if name, names := strings.CutPrefix(line, "# on "); names {
				host = name
			} else if remote := sudoOverSSH.FindStringSubmatch(line); remote != nil {
				s.on(t, remote[1], remote[2])
			} else {
				s.on(t, host, line)
			}
		}
	}
}

// on runs one command line for a host, and returns its output.
func (s *runbookSite) on(t *testing.T, host, line string) string {
	t.Helper()
	config := filepath.Join(host, "agent.hcl")
	switch words := strings.Fields(line); {
	case words[0] == "systemctl":
		s.agents[host] = newAgent(t, host, "", regexp.MustCompile(`(?m)^name .*`).ReplaceAllString(s.content(t, config), ""))
		s.agents[host].start(t)
		return ""
	case strings.HasPrefix(line, "scp d1:"):
		line = strings.Replace(line, "scp d1:", "cp ", 1)
	case words[0] == "scp", strings.Contains(line, "/etc/"), strings.HasPrefix(line, "terraform init"):
		return "" // these need separate hosts, which internal/test/stacks/procedures has
	case strings.Contains(line, "ci_override.tf"):
		s.env = append(s.env, "LVS_TOKEN="+s.content(t, s.lastToken))
	case words[1] == "init":
		line += " --dir " + host
	case words[1] == "token" && words[2] == "create" && !strings.Contains(line, "--hash") && !strings.Contains(line, ">"):
		line += " --config " + config + " >" + words[3] + ".token" // the reader stores the printed token
	case words[1] == "token":
		line += " --config " + config
	case words[1] == "history", words[1] == "drain", words[1] == "status":
		line = "LVS_TOKEN=$(cat " + s.lastToken + ") " + line + " --endpoint https://" + s.addresses[host]
	}
	if command, needsHash := strings.CutSuffix(line, "HASH --config "+config); needsHash {
		line = fmt.Sprintf("%ssha256:%x --config %s", command, sha256.Sum256([]byte(strings.TrimSpace(s.content(t, s.lastToken)))), config)
	}
	if file := regexp.MustCompile(`>(\S+)`).FindStringSubmatch(line); file != nil {
		s.lastToken = file[1]
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", strings.NewReplacer("192.0.2.11", s.addresses["d1"], "192.0.2.12", s.addresses["d2"],
		"lvs-agent ", s.binary+" ", "terraform apply", "$TF apply", "terraform plan", "$TF plan").Replace(line))
	cmd.Dir, cmd.Env = s.dir, append([]string{"TF=" + os.Getenv("TF_ACC_TERRAFORM_PATH")}, s.env...)
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("on %s: %s: %v\n%s", host, line, err, output)
	}
	return string(output)
}

// api returns a client for a director with the token in a file.
func (s *runbookSite) api(t *testing.T, host, tokenFile string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Name: host, Endpoint: "https://" + s.addresses[host], Token: s.content(t, tokenFile),
		CACert: []byte(s.content(t, "new-secrets/ca.pem"))})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const runbookService = `
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  drain_timeout     = "0s"
}
`

func runbookServer(label, address, more string) string {
	return fmt.Sprintf("resource \"lvs_real_server\" %q {\n virtual_server = \"web\"\n address = %q\n port = 80\n %s\n}\n", label, address, more)
}

func TestRunbooks(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	s := newRunbookSite(t)
	s.write(t, "main.tf", runbookService+runbookServer("one", "192.0.2.21", "depends_on = [lvs_virtual_server.web]"))
	s.follow(t, "Set up directors unattended")
	for host, line := range map[string]string{"d1": "lvs-agent init --bundle d1.bundle", "admin": "lvs-agent ca create secrets",
		"d2": "lvs-agent ca issue --ca secrets --name d2 --address 192.0.2.12 d2.bundle"} {
		if output := s.on(t, host, line); !strings.HasPrefix(output, "unchanged") {
			t.Errorf("repeating %s: %s", line, output)
		}
	}
	if _, err := os.Stat(filepath.Join(s.dir, "d1", "ca-key.pem")); err == nil {
		t.Error("d1 has the CA's key")
	}
	s.must(t, "apply")

	s.agents["d1"].stop()
	s.on(t, "admin", "rm -r d1 secrets/ca-key.pem")
	s.follow(t, "Replace the director that held the CA key")
	if _, err := s.api(t, "d2", "secrets/token").Status(t.Context()); !client.IsStatus(err, 401) {
		t.Errorf("the token of the lost CA: %v", err)
	}

	s.follow(t, "Rotate a leaked token")
	s.on(t, "d2", "lvs-agent init --bundle d2.bundle")
	if _, err := s.api(t, "d2", "new-secrets/token").Status(t.Context()); !client.IsStatus(err, 401) {
		t.Errorf("the leaked token: %v", err)
	}
	if output := s.on(t, "d1", "lvs-agent status --cluster --check"); !strings.HasPrefix(output, spec.AllIsWell) {
		t.Errorf("status: %s", output)
	}

	admin := s.api(t, "d2", "terraform-2.token")
	history := func() []spec.HistoryEntry {
		h, err := admin.History(t.Context(), spec.HistoryFilter{Limit: 100})
		if err != nil {
			t.Fatal(err)
		}
		return h.Entries
	}
	before := len(history())
	s.on(t, "admin", "rm terraform.tfstate terraform.tfstate.backup")
	s.follow(t, "Recover a lost Terraform state")
	if after := history(); len(after) != before || before == 0 {
		t.Errorf("the recovery changed objects: %+v", after[before:])
	}

	s.teamManagesItsServers(t)
	s.follow(t, "Detect drift in CI")
	s.env = append(s.env, "LVS_ON_UNMANAGED=drift")
	s.unmanagedServerIsDriftUntilImported(t)
}

func (s *runbookSite) teamManagesItsServers(t *testing.T) {
	const create = "lvs-agent token create team --virtual-server web --network 192.0.2.64/26"
	s.on(t, "d1", create+" >team.token")
	s.on(t, "d2", create+" --hash HASH")
	team := terraformWorkspace(t, "", `provider "lvs" {}`+"\n")
	team.write(t, "provider.tf", `provider "lvs" {}`)
	team.env = append(append(team.env, s.env...), "LVS_TOKEN="+s.content(t, "team.token"), "LVS_CA_CERT_FILE="+filepath.Join(s.dir, "new-secrets/ca.pem"))
	team.write(t, "main.tf", runbookServer("app", "192.0.2.70", `description = "app-1"`))
	team.must(t, "apply")
	team.write(t, "main.tf", runbookServer("app", "192.0.2.70", "weight = 5"))
	team.must(t, "apply")
	if output := s.on(t, "d1", "lvs-agent history 192.0.2.70:80"); !strings.Contains(output, "team (") || !strings.Contains(output, "weight: 1 -> 5") {
		t.Errorf("history: %s", output)
	}
	if output := s.on(t, "d1", "lvs-agent drain --cluster web 192.0.2.70:80"); strings.Count(output, "gets no new connections") != 2 {
		t.Errorf("drain: %s", output)
	}
	team.write(t, "main.tf", runbookServer("app", "192.0.2.70", "health_check = { tcp = {} }")+runbookServer("far", "192.0.2.22", ""))
	if output, code := team.terraform(t, "plan"); code != 1 || !strings.Contains(output, "cannot set") || !strings.Contains(strings.Join(strings.Fields(output), " "), "outside its networks") {
		t.Errorf("a forbidden plan exits with %d:\n%s", code, output)
	}
	team.write(t, "main.tf", "")
	team.must(t, "apply")
}

func (s *runbookSite) unmanagedServerIsDriftUntilImported(t *testing.T) {
	key := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort("192.0.2.23:80")}.String()
	var errs []error
	for host := range s.agents {
		_, err := s.api(t, host, "terraform-2.token").RealServers().Put(t.Context(), key, spec.DefaultRealServer(), client.PutOptions{})
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	s.write(t, "data.tf", `data "lvs_unmanaged_objects" "all" {}`+"\n"+`output "ids" { value = data.lvs_unmanaged_objects.all.objects[*].import_id }`)
	if output, _ := s.terraform(t, "plan"); !strings.Contains(output, `+ "`+key+`"`) {
		t.Errorf("the data source lacks the server:\n%s", output)
	}
	s.write(t, "data.tf", "")
	output, code := s.terraform(t, "plan", "-detailed-exitcode")
	if code != 2 || !strings.Contains(output, key+` on d1, d2, created by "terraform-2"`) {
		t.Errorf("the plan exits with %d:\n%s", code, output)
	}
	s.write(t, "added.tf", runbookServer("added", "192.0.2.23", ""))
	s.on(t, "admin", "$TF import lvs_real_server.added "+key)
	if output := s.must(t, "plan", "-detailed-exitcode"); strings.Contains(output, "Unmanaged") {
		t.Errorf("after the import:\n%s", output)
	}
}
