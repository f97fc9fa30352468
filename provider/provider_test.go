package provider

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

func TestInvalidProviderBlockIsAnError(t *testing.T) {
	t.Parallel()
	for block, want := range map[string]string{
		``: "no director is configured: set endpoint =",
		`endpoint  = "https://192.0.2.11:8443"
  directors = { d1 = { endpoint = "https://192.0.2.12:8443" } }`: "endpoint and directors are both set",
		`wait_for_directors = "600"`:          `is "600": use a duration`,
		`wait_for_directors = "-1s"`:          `is "-1s": use a duration`,
		"token = \"a\"\n  token_file = \"b\"": "token_file and token are both set",
		`directors = {}`:                      "No directors are configured",
		`endpoint = "192.0.2.11"`:             "does not begin with https://",
		`endpoint = "http://192.0.2.11:80"`: "http:// is for " +
			"loopback only, use https://192.0.2.11:80",
		`directors = { d1 = { endpoint = "http://192.0.2.11:80" } }`:       "http:// is for loopback only",
		`directors = { "D 1" = { endpoint = "https://192.0.2.11:8443" } }`: `"D 1" is not a valid name`,
		`directors = { d1 = {} }`: `"endpoint" is required`,
		"endpoint = \"https://192.0.2.11:8443\"\n  on_unreachable = \"ignore\"":          `Use "error" or "warn"`,
		`directors = { d1 = { endpoint = "unix:///d1.sock", partner_endpoint = "d1" } }`: "does not begin with https://",

		`directors = { a = { endpoint = "unix:///a" }, b = { endpoint = "unix:///a" } }`: "a and b have the same endpoint",

		`directors = { a = { endpoint = "unix:///a" }, b = { endpoint = "unix:///b", partner_endpoint = "unix:///a" } }`: "same partner_endpoint",

		"endpoint = \"https://192.0.2.11:8443\"\n  ca_cert_file = \"/nonexistent\"": `ca_cert_file = "/nonexistent" in the provider block: open`,
		"endpoint = \"https://192.0.2.11:8443\"\n  ca_cert_pem = \"no PEM\"":        "ca_cert_pem): there is no certificate in it",
		"endpoint = \"https://192.0.2.11:8443\"\n  client_key_pem = \"no PEM\"":     "must be set together",
		"endpoint = \"https://192.0.2.11:8443\"\n  ca_cert_file = \"a\"\n  ca_cert_pem = \"b\"": "ca_cert_file and " +
			"ca_cert_pem are both set",
	} {
		t.Run(strings.NewReplacer("/", "|", "\n", ";").Replace(block), func(t *testing.T) {
			t.Parallel()
			wantRejection(t, "provider \"lvs\" {\n  "+block+"\n}\n"+goodScript, want)
		})
	}
}

func TestDirectorIsConfiguredByItsEntryAndTheBlock(t *testing.T) {
	t.Parallel()
	var none access
	readFile := func(name string) ([]byte, error) {
		if name == "missing" {
			return nil, errors.New("no such file")
		}
		return []byte("content of " + name), nil
	}
	common := none
	common.Token, common.CACertFile = types.StringValue("shared"), types.StringValue("ca")
	own := none
	own.Endpoint, own.Token, own.CACertPEM = types.StringValue(
		"https://d1"), types.StringValue("own"), types.StringValue("pem")
	plain := none
	plain.Endpoint = types.StringValue("https://d2")
	broken := none
	broken.ClientKeyFile = types.StringValue("missing")

	got, err := own.config("d1", common, readFile)
	if err != nil || got.Token != "own" || string(got.CACert) != "pem" || got.Endpoint != "https://d1" {
		t.Errorf("with its own: %+v, %v", got, err)
	}
	got, err = plain.config("d2", common, readFile)
	if err != nil || got.Token != "shared" || string(got.CACert) != "content of ca" || len(got.ClientCert) > 0 {
		t.Errorf("with the block's: %+v, %v", got, err)
	}
	if _, err = broken.config("d3", common, readFile); err == nil ||
		!strings.Contains(err.Error(), `client_key_file = "missing" in its entry of directors: no such file`) {
		t.Errorf("with a file that is missing: %v", err)
	}
}

// The provider block takes precedence over the environment.
func TestEverySettingHasAnEnvironmentVariable(t *testing.T) {
	t.Parallel()
	texts := map[string]func(*providerModel) *types.String{
		"token":              func(m *providerModel) *types.String { return &m.Token },
		"token_file":         func(m *providerModel) *types.String { return &m.TokenFile },
		"wait_for_directors": func(m *providerModel) *types.String { return &m.WaitForDirectors },
		"ca_cert_file":       func(m *providerModel) *types.String { return &m.CACertFile },
		"ca_cert_pem":        func(m *providerModel) *types.String { return &m.CACertPEM },
		"client_cert_file":   func(m *providerModel) *types.String { return &m.ClientCertFile },
		"client_cert_pem":    func(m *providerModel) *types.String { return &m.ClientCertPEM },
		"client_key_file":    func(m *providerModel) *types.String { return &m.ClientKeyFile },
		"client_key_pem":     func(m *providerModel) *types.String { return &m.ClientKeyPEM },
		"on_unreachable":     func(m *providerModel) *types.String { return &m.OnUnreachable },
	}
	for name, of := range texts {
		var left, given providerModel
		*of(&given) = types.StringValue("of the block")
		lookup := environment("LVS_"+strings.ToUpper(name), "of the environment")
		if err := errors.Join(left.fillFromEnvironment(lookup), given.fillFromEnvironment(lookup)); err != nil ||
			of(&left).ValueString() != "of the environment" || of(&given).ValueString() != "of the block" {
			t.Errorf("%s is %s and %s: %v", name, of(&left), of(&given), err)
		}
	}
	const d1, d2 = "https://192.0.2.11:8443", "https://192.0.2.12:8443"
	own := providerModel{access: access{Endpoint: types.StringValue(d1)}, AdoptExisting: types.BoolValue(false),
		OnUnmanaged: types.StringValue("ignore"), OnUnreachable: types.StringValue("error"), VerifyChanges: types.BoolValue(true)}
	for name, tt := range map[string]struct {
		value       string
		of          func(*cluster.Cluster) any
		want, given any
	}{
		"endpoint": {d2, func(c *cluster.Cluster) any { return c.Directors[defaultDirector].Client.Endpoint() }, d2, d1},
		"directors": {"d1=" + d1 + ", d2=" + d2, func(c *cluster.Cluster) any {
			endpoints := map[string]string{}
			for name, partner := range c.Directors[c.DirectorNames()[0]].Partners {
				endpoints[name] = partner.EndpointForPartners()
			}
			return fmt.Sprint(c.DirectorNames(), endpoints)
		}, "[d1 d2] map[d2:" + d2 + "]", "[default] map[]"},
		"adopt_existing": {"true", func(c *cluster.Cluster) any { return c.AdoptExisting }, true, false},
		"on_unmanaged":   {"drift", func(c *cluster.Cluster) any { return c.OnUnmanaged }, cluster.UnmanagedIsDrift, cluster.UnmanagedIsIgnored},
		"verify_changes": {"false", func(c *cluster.Cluster) any { return c.Verify }, false, true},
		"on_unreachable": {"warn", func(c *cluster.Cluster) any { return c.OnUnreachable }, cluster.UnreachableIsWarning,
			cluster.UnreachableIsError},
	} {
		lookup := environment("LVS_ENDPOINT", d1, "LVS_"+strings.ToUpper(name), tt.value)
		for want, m := range map[any]providerModel{tt.want: {}, tt.given: own} {
			if c, err := m.cluster(lookup, os.ReadFile, client.Config{}); err != nil || tt.of(c) != want {
				t.Errorf("%s is not %v: %v", name, want, err)
			}
		}
		texts[name] = nil
	}

	var all provider.SchemaResponse
	New("test")().Schema(t.Context(), provider.SchemaRequest{}, &all)
	for name, a := range all.Schema.GetAttributes() {
		if name == "plan_id" { // a saved plan would not store an environment variable
			continue
		}
		_, tested := texts[name]
		if !tested || !strings.Contains(a.GetMarkdownDescription(), "environment variable `LVS_"+strings.ToUpper(name)+"`") {
			t.Errorf("%s has no environment variable that is tested and described", name)
		}
	}
}

// environment returns a lookup of variables that are given as name and value.
func environment(variables ...string) func(string) (string, bool) {
	all := map[string]string{}
	for pair := range slices.Chunk(variables, 2) {
		all[pair[0]] = pair[1]
	}
	return func(name string) (string, bool) { v, ok := all[name]; return v, ok }
}

func TestInvalidEnvironmentIsAnError(t *testing.T) {
	t.Parallel()
	for want, variables := range map[string][]string{
		"set LVS_ENDPOINT or LVS_DIRECTORS":                             {"LVS_ENDPOINT", ""},
		`(LVS_ON_UNREACHABLE) is "never"`:                               {"LVS_ON_UNREACHABLE", "never"},
		`LVS_ADOPT_EXISTING is "maybe": use true or false`:              {"LVS_ADOPT_EXISTING", "maybe"},
		"LVS_CA_CERT_FILE and LVS_CA_CERT_PEM are both set":             {"LVS_CA_CERT_FILE", "a", "LVS_CA_CERT_PEM", "b"},
		`LVS_DIRECTORS: "https://192.0.2.11:8443" is not NAME=ENDPOINT`: {"LVS_DIRECTORS", "https://192.0.2.11:8443"},
		`LVS_DIRECTORS: "d 1" is not a valid name`:                      {"LVS_DIRECTORS", "d 1=https://192.0.2.11:8443"},
		"LVS_DIRECTORS names d1 twice":                                  {"LVS_DIRECTORS", "d1=https://a:1,d1=https://b:1"},
		"director d1: \"192.0.2.11\" does not begin with https://":      {"LVS_DIRECTORS", "d1=192.0.2.11"},
	} {
		_, err := providerModel{}.cluster(environment(variables...), os.ReadFile, client.Config{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %q the error is %v, want %s", variables, err, want)
		}
	}
}

// The provider's configuration may depend on something that the same apply creates.
func TestUnknownProviderConfigurationLeavesThePlanUnknown(t *testing.T) {
	t.Parallel()
	d := newDirectors(t, "d1")["d1"]
	config := `
resource "terraform_data" "late" { input = "` + d.url + `" }
provider "lvs" { endpoint = terraform_data.late.output }
` + goodScript + "\n" + goodServer + "\n" + goodService[:strings.Index(goodService, "  health_check")] + "}\n" +
		strings.Replace(strings.Replace(goodInstance, `{ d1 = { priority = 150 }, d2 = { priority = 100 } }`,
			`{ default = {} }`, 1), `{ gateway`, `{ (lvs_check_script.test.name)`, 1)
	config = strings.Replace(config, `virtual_server = "web"`, `virtual_server = lvs_virtual_server.test.name`, 1)
	runSteps(t, resource.TestStep{Config: config})
}
