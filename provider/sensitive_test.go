package provider

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const sensitiveObjects = `
variable "key" {
  default   = "s3cret"
  sensitive = true
}
locals {
  check = { http = { path = "/?key=${var.key}", headers = { Authorization = "Bearer ${var.key}" } } }
}
resource "lvs_check_script" "db" {
  name    = "db"
  command = ["/etc/lvs-agent/scripts/db", "--password=${var.key}"]
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "nat"
  health_check      = local.check
  notify            = { chat = { webhook = { url = "https://hooks.example.com/${var.key}" } } }
}
resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = 80
  health_check   = local.check
}
resource "lvs_virtual_server" "pool" {
  name              = "pool"
  address           = "192.0.2.100"
  port              = 81
  forwarding_method = "nat"
  health_check      = local.check
}
resource "lvs_real_server_group" "pool" {
  virtual_server = lvs_virtual_server.pool.name
  servers        = { "192.0.2.22:80" = { health_check = local.check } }
}
`

// sensitiveSite returns directors that have sensitiveObjects, and their workspace with a write token and with a read token.
func sensitiveSite(t *testing.T) (directors map[string]*testDirector, writer, reader workspace) {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens")
	hash := func(token string) [sha256.Size]byte { return sha256.Sum256([]byte(token)) }
	lines := fmt.Appendf(nil, "ci read sha256:%x\ncd write sha256:%x\nteam servers:web@192.0.2.32/28 sha256:%x\n",
		hash("reader"), hash("writer"), hash("team"))
	if err := os.WriteFile(tokens, lines, 0o600); err != nil {
		t.Fatal(err)
	}

	directors = newDirectorsWith(t, fmt.Sprintf("auth { token_file = %q }", tokens), "d1", "d2")
	w := sensitiveWorkspace(t, directors, sensitiveObjects)
	writer, reader = withToken(w, "writer"), withToken(w, "reader")
	writer.must(t, "apply", "-auto-approve")
	return directors, writer, reader
}

// sensitiveWorkspace uses real Terraform, which hides the values of sensitive variables in its own output.
func sensitiveWorkspace(t *testing.T, directors map[string]*testDirector, config string) workspace {
	t.Helper()
	w := terraformWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	w.write(t, "resource.tf", config)
	return w
}

func withToken(w workspace, token string) workspace {
	w.env = append(slices.Clone(w.env), "LVS_TOKEN="+token)
	return w
}

// wantWithoutCredentials checks the words of an output, regardless of its line breaks.
func wantWithoutCredentials(t *testing.T, output string, want ...string) {
	t.Helper()
	words := strings.Join(strings.Fields(output), " ")
	lacks := func(text string) bool { return !strings.Contains(words, text) }
	if strings.Contains(words, "s3cret") || slices.ContainsFunc(want, lacks) {
		t.Errorf("want %q and no credential in:\n%s", want, output)
	}
}

func TestReaderSeesDriftOfHiddenValues(t *testing.T) {
	t.Parallel()
	directors, writer, reader := sensitiveSite(t)
	wantWithoutCredentials(t, reader.must(t, "plan"), "No changes.")

	rotate := func(name string) {
		t.Helper()
		c, err := client.New(client.Config{Name: name, Endpoint: directors[name].url, Token: "writer"})
		if err != nil {
			t.Fatal(err)
		}
		script := directors[name].store.Desired().CheckScripts["db"]
		script.Command = []string{script.Command[0], "--password=other-s3cret"}
		if _, err := c.CheckScripts().Put(t.Context(), "db", script, client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	rotate("d2")
	for _, w := range []workspace{writer, reader} {
		wantWithoutCredentials(t, w.must(t, "plan"), `drift = "command differs"`, "0 to add, 1 to change")
	}

	// A value on which all directors agree normally enters the state.
	rotate("d1")
	reader.must(t, "apply", "-refresh-only", "-auto-approve")
	if state := reader.content(t, "terraform.tfstate"); strings.Contains(state, spec.HiddenValue) {
		t.Errorf("the state has a placeholder:\n%s", state)
	}
	wantWithoutCredentials(t, reader.must(t, "plan", "-out=saved"), "0 to add, 1 to change")
	writer.must(t, "apply", "saved")
	wantWithoutCredentials(t, reader.must(t, "plan"), "No changes.")
}

// The directors stage an edit of a virtual server and its servers only if the plan's notes have the right hashes.
func TestReaderPlansACompoundEditOfHiddenValues(t *testing.T) {
	t.Parallel()
	directors, writer, reader := sensitiveSite(t)
	before := directors["d1"].store.Desired().VirtualServers["web"]
	edited := strings.NewReplacer("Bearer", "Token", `"192.0.2.21"`, `"192.0.2.23"`).Replace(sensitiveObjects)
	wantWithoutCredentials(t, reader.run(t, edited, "plan", "-out=saved"))

	var updates []string
	for _, note := range directors["d1"].store.Desired().PlanNotes[spec.OwnershipKey(spec.KindVirtualServer, "web")] {
		if note.Edit != nil && note.Edit.Updates != "" {
			updates = append(updates, note.Edit.Updates)
		}
	}
	if !slices.Equal(slices.Compact(updates), []string{before.EditTag()}) {
		t.Errorf("the notes update %v, want %s", updates, before.EditTag())
	}

	writer.must(t, "apply", "saved")
	wantWithoutCredentials(t, reader.must(t, "plan"), "No changes.")
}

func TestLimitedTokenManagesServersBesideHiddenValues(t *testing.T) {
	t.Parallel()
	directors, _, reader := sensitiveSite(t)
	team := withToken(sensitiveWorkspace(t, directors, `
resource "lvs_real_server" "own" {
  virtual_server = "web"
  address        = "192.0.2.33"
  port           = 80
}`), "team")
	wantWithoutCredentials(t, team.must(t, "apply", "-auto-approve"), "1 added")
	wantWithoutCredentials(t, team.must(t, "plan"), "No changes.")
	wantWithoutCredentials(t, withToken(reader, "team").must(t, "plan"), "No changes.")
}

func TestLostStateShowsNoSensitiveValue(t *testing.T) {
	t.Parallel()
	directors, _, _ := sensitiveSite(t)
	lost := sensitiveWorkspace(t, directors, sensitiveObjects)

	output, _ := withToken(lost, "writer").terraform(t, "apply", "-auto-approve", "-var=key=new-s3cret")
	wantWithoutCredentials(t, output, "on d1: command differs", "headers.Authorization differs", "webhook.url differs")

	output, _ = withToken(lost, "reader").terraform(t, "import", "lvs_check_script.db", "db")
	wantWithoutCredentials(t, output, `do not get command of check script "db"`)
	withToken(lost, "writer").must(t, "import", "lvs_check_script.db", "db")
}

func TestWriteOnlyHeadersAndURLReachDirectorsAndNoState(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	with := func(headers, url string) string {
		return providerBlock(directors) + serviceWith("health_check = { http = { "+headers+" } }\nnotify = { a = { webhook = { "+url+" } } }")
	}
	secret := func(key string, version int) string {
		return with(fmt.Sprintf("headers_wo = { Authorization = %s }, headers_wo_version = %d", key, version),
			fmt.Sprintf(`url_wo = "https://a/${%s}", url_wo_version = %d`, key, version))
	}
	step := func(config, want string) resource.TestStep {
		return resource.TestStep{Config: config, ConfigStateChecks: []statecheck.StateCheck{expectNotInState{"s3cret"}}, PostApplyFunc: func() {
			for name, d := range directors {
				v := d.store.Desired().VirtualServers["web"]
				headers := v.HealthCheck.HTTP.SecretHeaders.Values()
				if got := headers["Authorization"] + " " + v.Notify["a"].Webhook.Endpoint(); got != want {
					t.Errorf("%s has %q, want %q", name, got, want)
				}
			}
		}}
	}
	const late = "\nresource \"terraform_data\" \"late\" { input = \"cret-3\" }"

	runSteps(t,
		resource.TestStep{Config: with(`headers_wo = { A = "b" }`, `url = "https://a"`), ExpectError: errorWith("set headers_wo_version = 1")},
		resource.TestStep{Config: with("", ""), ExpectError: errorWith("a URL is required")},
		step(secret(`"s3cret"`, 1), "s3cret https://a/s3cret"),
		step(with("port = 81, headers_wo_version = 1", "url_wo_version = 1"), "s3cret https://a/s3cret"),
		step(secret(`"s3cret-2"`, 2), "s3cret-2 https://a/s3cret-2"),
		resource.TestStep{ResourceName: "lvs_virtual_server.test", ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name"},
		step(secret(`"s3${terraform_data.late.output}"`, 3)+late, "s3cret-3 https://a/s3cret-3"),
		step(with("", `url = "https://a"`), " https://a"),
	)
}
