package provider

import (
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
)

func TestLogsFollowTheEnvironment(t *testing.T) {
	t.Parallel()
	off := []string{"TF_LOG_PROVIDER_LVS", "TF_LOG_SDK", "TF_LOG_SDK_FRAMEWORK", "TF_LOG_SDK_PROTO"}
	for name, test := range map[string]struct{ environment, want []string }{
		"nobody":               {[]string{"PATH=/bin", "TF_VAR_LOG=1"}, off},
		"somebody":             {[]string{"TF_LOG=debug"}, nil},
		"of providers":         {[]string{"TF_LOG_PROVIDER=trace"}, nil},
		"of the framework":     {[]string{"TF_LOG_SDK_FRAMEWORK=info"}, nil},
		"of Terraform's alone": {[]string{"TF_LOG_CORE=trace", "TF_LOG_PATH=/tmp/log"}, off},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(test.want, unreadLogs(test.environment)); diff != "" {
				t.Errorf("switched off (-want +got):\n%s", diff)
			}
		})
	}
}

// With TF_LOG the log has each request to a director, and none of the secrets: neither a token nor any attribute that
// the schema hides.
func TestLogHasRequestsAndNoSecret(t *testing.T) {
	t.Parallel()
	certificate, key := selfSigned(t, netip.IPv6Loopback())
	const basicAuth, clientKey = "password_wo", "client_key_pem_wo"
	tls := fmt.Sprintf("{ client_cert_pem = %q, client_key_pem_wo = SECRET, client_key_pem_wo_version = 1 }", certificate)
	checks := map[string]string{
		"http.basic_auth." + basicAuth: `http = { basic_auth = { username = "lvs", password_wo = SECRET } }`,
		"http.headers_wo":              `http = { headers_wo = { Authorization = SECRET }, headers_wo_version = 1 }`,
		"http.tls." + clientKey:        "http = { tls = " + tls + " }",
		"grpc.tls." + clientKey:        "grpc = { tls = " + tls + " }",
		"smtp.tls." + clientKey:        "smtp = { tls = " + tls + " }",
		"smtp.starttls." + clientKey:   "smtp = { starttls = " + tls + " }",
	}
	for _, engine := range []string{"postgresql", "mysql", "redis"} {
		checks[engine+".password_wo"] = engine + ` = { user = "lvs", password_wo = SECRET }`
		checks[engine+".tls."+clientKey] = engine + ` = { user = "lvs", tls = ` + tls + " }"
	}
	checks["postgresql.patroni.tls."+clientKey] = `postgresql = { user = "lvs", role = "primary", patroni = { tls = ` + tls + " } }"
	// The resources, keyed by their secret. NUMBER is replaced with a different value in each.
	given := map[string]string{
		"lvs_bgp_peer.password_wo":       peerN + "password_wo = SECRET\n}",
		"lvs_vrrp_instance.auth_pass_wo": instanceN + "version = 2\n auth_pass_wo = SECRET\n}",
		"lvs_vrrp_instance.auth_hmac.keys.secret_wo": instanceN +
			`auth_hmac = { active_key = 1, keys = { 1 = { secret_wo = format("%s-with-padding-for-the-key-length", SECRET) } } }` + "\n}",
	}
	for of, begin := range map[string]string{"lvs_vrrp_instance": instanceN, "lvs_virtual_server": serviceN,
		"lvs_anycast_address": anycastN} {
		given[of+".notify.webhook.secret_wo"] = begin +
			`notify = { a = { webhook = { url = "https://hooks.example.com", secret_wo = SECRET } } }` + "\n}"
		given[of+".notify.webhook.url_wo"] = begin +
			`notify = { a = { webhook = { url_wo = format("https://hooks.example.com/%s", SECRET), url_wo_version = 1 } } }` + "\n}"
		given[of+".notify.secret.value_wo"] = begin + `notify = { a = { command = ["/scripts/move"], secret = { value_wo = SECRET } } }` + "\n}"
	}
	for at, check := range checks {
		given["lvs_check_script."+at] = "resource \"lvs_check_script\" \"cNUMBER\" {\n name = \"cNUMBER\"\n" +
			strings.Replace(check, "{", "{ port = 1,", 1) + "\n}"
		given["lvs_virtual_server.health_check."+at] = serviceN + "health_check = { " + check + " }\n}"
		given["lvs_real_server.health_check."+at] = serviceN + "}\n" + serverN + "health_check = { " + check + " }\n}"
	}

	directors := newDirectors(t, "d1")
	schema := newRPC(t, directors).schema
	hidden := secretsIn("provider", schema.Provider.Block.Attributes)
	for name, of := range schema.ResourceSchemas {
		hidden = append(hidden, secretsIn(name, of.Block.Attributes)...)
	}
	slices.Sort(hidden)
	ofProvider := []string{"provider.client_key_pem", "provider.directors.client_key_pem", "provider.directors.token",
		"provider.token"}
	if diff := cmp.Diff(slices.Sorted(slices.Values(append(ofProvider, slices.Collect(maps.Keys(given))...))),
		hidden); diff != "" {
		t.Fatalf("secrets that this test has, and those of the schema (-test +schema):\n%s", diff)
	}

	secrets := []string{"token-of-all", "token-of-d1", strings.Split(string(key), "\n")[1]}
	config := fmt.Sprintf(`provider "lvs" {
  token           = "token-of-all"
  client_cert_pem = %[1]q
  client_key_pem  = %[2]q
  directors       = { d1 = { endpoint = %[3]q, token = "token-of-d1", client_cert_pem = %[1]q, client_key_pem = %[2]q } }
}
`, certificate, key, directors["d1"].url)
	for i, at := range slices.Sorted(maps.Keys(given)) {
		secret := fmt.Sprintf("pass%04d", i)
		switch {
		case strings.HasSuffix(at, clientKey):
			secret = string(key)
		case strings.Contains(at, "webhook"):
			secret += "-of-more-than-24-bytes"
		}
		secrets = append(secrets, strings.Split(secret, "\n")[0])
		config += strings.NewReplacer("NUMBER", fmt.Sprint(i+1), "SECRET", fmt.Sprintf("%q", secret)).Replace(given[at]) + "\n"
	}
	secrets = slices.DeleteFunc(secrets, func(s string) bool { return strings.HasPrefix(s, "-----BEGIN") })

	var agent atomic.Value
	directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
		agent.Store(r.UserAgent())
		return false
	})
	w := terraformWorkspace(t, "", "")
	w.write(t, "main.tf", config)
	w.override(t, "")
	file := filepath.Join(w.dir, "log")
	w.env = append(w.env, "TF_LOG_PATH="+file)
	for _, of := range []string{"", "_PROVIDER_LVS", "_SDK", "_SDK_FRAMEWORK", "_SDK_PROTO"} {
		w.env = append(w.env, "TF_LOG"+of+"=trace")
	}
	w.must(t, "apply", "-auto-approve")
	w.must(t, "plan")
	written, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	log := string(written)
	for _, secret := range secrets {
		if at := strings.Index(log, secret); at >= 0 {
			t.Errorf("the log has the secret %s:\n%s", secret, log[max(0, at-500):at+100])
		}
	}
	const read, write = "method=GET path=/v1/snapshot status=200", "method=PUT path=/v1/vrrp-instances/ status=200"
	for _, want := range []string{read, write} {
		words := strings.Fields(want + " director=d1 duration_ms=")
		if !slices.ContainsFunc(strings.Split(log, "\n"), func(line string) bool {
			return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(line, " "+word) })
		}) {
			t.Errorf("the log has no line with %s", words)
		}
	}
	if !strings.HasPrefix(fmt.Sprint(agent.Load()), "terraform-provider-lvs/") {
		t.Errorf("the user agent is %v", agent.Load())
	}
}

const (
	peerN = `resource "lvs_bgp_peer" "rNUMBER" {
  name      = "nNUMBER"
  address   = "192.0.2.NUMBER"
  remote_as = 65000
  local_as  = 65001
`
	anycastN = `resource "lvs_anycast_address" "rNUMBER" {
  name         = "nNUMBER"
  addresses    = ["203.0.113.NUMBER"]
  advertise_by = "none"
`
	instanceN = `resource "lvs_vrrp_instance" "rNUMBER" {
  name              = "NUMBER"
  virtual_router_id = NUMBER
  interface         = "eth0"
  virtual_addresses = ["192.0.2.NUMBER/24"]
  members           = { d1 = {} }
  `
	serviceN = `resource "lvs_virtual_server" "rNUMBER" {
  name              = "NUMBER"
  address           = "192.0.2.NUMBER"
  port              = 80
  forwarding_method = "nat"
  `
	serverN = `resource "lvs_real_server" "rNUMBER" {
  virtual_server = lvs_virtual_server.rNUMBER.name
  address        = "192.0.2.200"
  port           = 80
  `
)

// secretsIn returns the paths of hidden attributes.
func secretsIn(at string, attributes []*tfprotov6.SchemaAttribute) (paths []string) {
	for _, a := range attributes {
		if a.Sensitive || a.WriteOnly {
			paths = append(paths, at+"."+a.Name)
		}
		if a.NestedType != nil {
			paths = append(paths, secretsIn(at+"."+a.Name, a.NestedType.Attributes)...)
		}
	}
	return paths
}

func TestLogNamesWaitsAndTheRuleOfAStage(t *testing.T) {
	t.Parallel()
	is := layout{service: "web", form: "for_each", servers: []int{21}}
	directors, w := startServingIn(t, terraformWorkspace, is)
	endConnections(directors)

	// Under the same key, Terraform deletes the only server before it creates the replacement.
	is.servers = []int{22}
	w.write(t, "resource.tf", strings.Replace(is.hcl(), "k22", "k21", 1))
	w.env = append(w.env, "TF_LOG_PROVIDER=info", "TF_LOG_PROVIDER_LVS=info") // TestMain has switched the second one off
	output := w.must(t, "apply", "-auto-approve")

	// The warning about a last server waits for a resource that may add another.
	is.servers = nil
	w.write(t, "resource.tf", is.hcl())
	output += w.must(t, "plan")

	for _, want := range []string{
		"d1 has staged the change of virtual server web by the rule incomplete_plan: the plan has yet to add weight",
		"waiting for the rest of the plan",
	} {
		if !strings.Contains(output, want) {
			t.Errorf("the log lacks %q:\n%s", want, output)
		}
	}
}
