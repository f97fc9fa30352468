package provider

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// `terraform plan -generate-config-out` writes null for each secret.
func TestImportedInstanceKeepsItsPassword(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	had := spec.DefaultVRRPInstance()
	had.VirtualRouterID, had.Interface, had.VirtualAddresses = 61, "eth0", prefixesOf("192.0.2.60/24")
	had.Version, had.AuthPass, had.AuthPassVersion = spec.VRRPv2, "s3cret", 1
	directors["d1"].change(spec.KindVRRPInstance, "a", had)
	generated := func(delay string) string {
		return providerBlock(directors) + fmt.Sprintf(`
import {
  to = lvs_vrrp_instance.a
  id = "a"
}
resource "lvs_vrrp_instance" "a" {
  name              = "a"
  virtual_router_id = 61
  interface         = "eth0"
  virtual_addresses = ["192.0.2.60/24"]
  version           = 2
  auth_pass_wo      = null # sensitive
  auth_pass_wo_version = 1
  preempt_delay     = %q
}`, delay)
	}
	has := func(delay string) func() {
		return func() {
			if v := directors["d1"].store.Desired().VRRPInstances["a"]; string(v.AuthPass) != "s3cret" ||
				v.PreemptDelay.String() != delay {
				t.Errorf("with a delay of %s it has the password %q", v.PreemptDelay, string(v.AuthPass))
			}
		}
	}
	runSteps(t,
		resource.TestStep{Config: generated("0s")},
		resource.TestStep{PreConfig: has("0s"), Config: generated("5s")},
		resource.TestStep{PreConfig: has("5s"), Config: generated("5s"), ConfigPlanChecks: noChanges()},
	)
}

func TestOmittedSecretIsKeptByTheDirectors(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	certificate, key := selfSigned(t, netip.IPv6Loopback())
	const signature = "a s3cret of twenty-four bytes"
	of := func(check string) string {
		return "health_check = { fall = FALL, http = { " + check + " } }"
	}
	basic := of(`basic_auth = { username = "lvs", password_wo = SECRET, password_wo_version = VERSION }`)
	password := func(v *spec.HealthCheck) spec.Secret { return v.HTTP.BasicAuth.Password }
	ofServer := servedPair[:strings.LastIndex(servedPair, "}")]
	service := func(d spec.Desired) *spec.HealthCheck { return d.VirtualServers["web"].HealthCheck }
	for name, tt := range map[string]struct {
		// config has the placeholders SECRET, VERSION and FALL; FALL changes another attribute.
		config, secret, missing string
		has                     func(spec.Desired) spec.Secret
	}{
		"password of an instance": {
			`
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  version           = 2
  auth_pass_wo      = SECRET
  auth_pass_wo_version = VERSION
  members           = { d1 = { priority = 15FALL }, d2 = {} }
}`, "s3cret", "On d2: this director has no stored auth_pass_wo to keep: set auth_pass_wo.",
			func(d spec.Desired) spec.Secret { return d.VRRPInstances["web"].AuthPass },
		},
		"key of a webhook": {
			serviceWith(`quorum = { weight = FALL }
  notify = { a = { webhook = { url = "https://hooks.example.com", secret_wo = SECRET, secret_wo_version = VERSION } } }`), signature,
			`On d2: notify["a"].webhook.secret_wo: this director has no stored secret_wo to keep: set secret_wo.`,
			func(d spec.Desired) spec.Secret { return d.VirtualServers["web"].Notify["a"].Webhook.Secret },
		},
		"password of a virtual server's check": {
			serviceWith(basic), "s3cret", "On d2: health_check.http.basic_auth.password_wo: a password is required, because none is stored",
			func(d spec.Desired) spec.Secret { return password(service(d)) },
		},
		"password of a real server's check": {
			ofServer + basic + "\n}", "s3cret", "On d2: health_check.http.basic_auth.password_wo: a password is required, because none is stored",
			func(d spec.Desired) spec.Secret {
				for _, server := range d.RealServers.All() {
					return password(server.HealthCheck)
				}
				return ""
			},
		},
		"key of a client certificate": {
			serviceWith(of(fmt.Sprintf("tls = { client_cert_pem = %q, client_key_pem_wo = SECRET, "+
				"client_key_pem_wo_version = VERSION }", certificate))), string(key),
			"On d2: health_check.http.tls.client_key_pem_wo: the certificate's key is required, because none is stored",
			func(d spec.Desired) spec.Secret { return service(d).HTTP.TLS.ClientKeyPEM },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			given := fmt.Sprintf("%q", tt.secret)
			with := func(secret, version, fall string) string {
				return providerBlock(directors) +
					strings.NewReplacer("SECRET", secret, "VERSION", version, "FALL", fall).Replace(tt.config)
			}
			has := func() {
				for name, d := range directors {
					if got := string(tt.has(d.store.Desired())); got != tt.secret {
						t.Errorf("%s has %q", name, got)
					}
				}
			}
			uneven := tt.missing // without a version it is an error only if the other director has a secret
			if m := regexp.MustCompile(`^(.*)this director has no \D*?(\w+_wo)`).FindStringSubmatch(tt.missing); m != nil {
				uneven = m[1] + "this director has no stored " + m[2] + ", but d1 has one: set " + m[2]
			}
			reinstalled := func() {
				has()
				d := directors["d2"]
				for key := range d.store.Desired().RealServers.All() {
					d.change(spec.KindRealServer, key.String(), nil)
				}
				d.change(spec.KindVirtualServer, "web", nil)
				d.change(spec.KindVRRPInstance, "web", nil)
			}
			runSteps(t,
				resource.TestStep{Config: with(given, "1", "2")},
				resource.TestStep{Config: with("null", "1", "3")},
				resource.TestStep{PreConfig: has, Config: with(given, "null", "3")},
				resource.TestStep{Config: with("null", "null", "4")},
				resource.TestStep{PreConfig: reinstalled, Config: with("null", "null", "4"), PlanOnly: true,
					ExpectError: errorWith(uneven)},
				resource.TestStep{Config: with(given, "2", "4"), PostApplyFunc: has},
				resource.TestStep{PreConfig: reinstalled, Config: with("null", "2", "4"), PlanOnly: true,
					ExpectError: errorWith(tt.missing)},
				resource.TestStep{Config: with(given, "2", "4")},
				resource.TestStep{PreConfig: has, Config: with("null", "2", "4"), ConfigPlanChecks: noChanges()},
			)
		})
	}
}

func TestPlanWarnsOfASecretThatChangesWithoutItsVersion(t *testing.T) {
	t.Parallel()
	for want, attributes := range map[string]string{
		"set auth_pass_wo_version = 2": "version = 2\nauth_pass_wo = \"SECRET\"\nauth_pass_wo_version = 1",
		"set auth_pass_wo_version = 1": "version = 2\nauth_pass_wo = \"SECRET\"",
		"set secret_wo_version = 4": `notify = { a = { webhook = {
  url = "http://127.0.0.1:1", secret_wo = "SECRET of twenty-four bytes", secret_wo_version = 3 } } }`,
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			config := twoMemberInstance(newDirectors(t, "d1", "d2"), virtualAddressLine+attributes, "", "")
			w := quickWorkspace(t, "", "")
			w.write(t, "versions.tf", "terraform {\n  required_providers { lvs = { source = \"lvs-director/lvs\" } }\n}\n")
			run := func(secret string, command ...string) string {
				w.write(t, "main.tf", strings.Replace(config, "SECRET", secret, 1))
				return strings.Join(strings.Fields(w.must(t, command...)), " ")
			}

			run("s3cret", "apply", "-auto-approve")
			if out := run("s3cret", "plan"); strings.Contains(out, "Changed Secret") {
				t.Errorf("with the same secret: %s", out)
			}
			if out := run("s3cret2", "plan"); !strings.Contains(out, want) {
				t.Errorf("with another secret: %s", out)
			}
		})
	}
}

// It needs real Terraform, because the provider recognizes a destroy by the command line.
func TestNewHMACSecretUnderItsOldIDFailsAllButADestroy(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := newRootModule(t, "")
	configure := func(key string) {
		w.write(t, "web.tf", twoMemberInstance(directors, virtualAddressLine+"auth_hmac = { active_key = 1, keys = { 1 = { "+key+" } } }", "", ""))
	}
	const leaked, fresh = "the leaked key of more than 32 bytes", "the fresh key of more than 32 bytes"

	configure(`secret_wo = "` + leaked + `"`)
	w.must(t, "apply", "-auto-approve")
	w.must(t, "plan", "-detailed-exitcode")
	configure("")
	w.must(t, "plan", "-detailed-exitcode")

	// Terraform quotes the line of a diagnostic, so the secret is on another one.
	w.write(t, "key.tf", `locals { key = "`+fresh+`" }`)
	configure("secret_wo = local.key")
	output, exitCode := w.terraform(t, "apply", "-auto-approve")
	if exitCode != 1 || strings.Contains(output, leaked) || strings.Contains(output, fresh) {
		t.Errorf("exit status %d, want 1 and no secret:\n%s", exitCode, output)
	}
	wantPhrases(t, output, "Error: Unable to Plan VRRP Instance", "On d1 and d2", "give the new secret a new ID", "stored secret stays valid")

	w.mustPrint(t, "1 destroyed", "destroy", "-auto-approve")
}
