package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOmittedSecretIsKept(t *testing.T) {
	t.Parallel()
	const (
		auth     = `"health_check":{"http":{"basic_auth":{"username":"a",SECRET"password_wo_version":VERSION}}}`
		webhook  = `"notify":{"a":{"webhook":{"url":"https://a",SECRET"secret_version":VERSION}}}`
		s3cret   = "a s3cret of twenty-four bytes"
		password = `"auth_pass":"s3cret",`
		key      = `"secret":"` + s3cret + `",`
		basic    = `"password_wo":"s3cret",`
		groupURL = servicePath + "/real-servers"
	)
	unchecked, _, _ := strings.Cut(service, `,"health_check"`)
	for name, tt := range map[string]struct {
		path, body, secret, want string
		// needed means that the object is invalid without the secret.
		needed bool
		has    func(d spec.Desired) spec.Secret
	}{
		"password of an instance": {
			instancePath,
			`{"version":2,SECRET"auth_pass_version":VERSION,"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.100/24"]`, password, "s3cret", false,
			func(d spec.Desired) spec.Secret { return d.VRRPInstances["web"].AuthPass },
		},
		"key of a hook": {
			servicePath, strings.TrimSuffix(service, "}") + "," + webhook, key, s3cret, false,
			func(d spec.Desired) spec.Secret { return d.VirtualServers["web"].Notify["a"].Webhook.Secret },
		},
		"password of a check, of a virtual server": {
			servicePath, unchecked + "," + auth, basic, "s3cret", true,
			func(d spec.Desired) spec.Secret { return d.VirtualServers["web"].HealthCheck.HTTP.BasicAuth.Password },
		},
		"password of a check, of a real server": {
			serverURL, `{"weight":1,` + auth, basic, "s3cret", true, passwordOfServer,
		},
		"password of a check, in a group": {
			groupURL, `{"servers":{"192.0.2.21:80":{` + auth + "}}", basic, "s3cret", true, passwordOfServer,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			if tt.path != servicePath {
				f.want(t, http.StatusCreated, "PUT", servicePath, service)
			}
			body := func(secret, version string) string {
				return strings.NewReplacer("SECRET", secret, "VERSION", version).Replace(tt.body) + "}"
			}
			var answers strings.Builder
			put := func(status int, query, body string, header ...string) string {
				t.Helper()
				answer := f.want(t, status, "PUT", tt.path+query, body, header...)
				answers.WriteString(answer)
				return answer
			}
			stored := func(want string) {
				t.Helper()
				if got := string(tt.has(f.store.Desired())); got != want {
					t.Errorf("the director has %q, want %q", got, want)
				}
			}
			keep := []string{"Keep-Secrets", "true"}
			if answer := put(http.StatusUnprocessableEntity, "?dry_run=true", body("", "1"),
				keep...); !strings.Contains(answer, "because none is stored") &&
				!strings.Contains(answer, "to keep") {
				t.Errorf("a director that has nothing to keep says %s", answer)
			}
			put(http.StatusCreated, "", body(tt.secret, "1"))
			if answer := put(http.StatusOK, "?dry_run=true", body("", "1"), keep...); !strings.Contains(answer,
				`:"kept"`) {
				t.Errorf("a dry run without the secret says %s", answer)
			}
			revision := f.store.Desired().Revision
			put(http.StatusOK, "", body("", "1"), keep...)
			put(http.StatusOK, "", body("", "1"))
			if stored(tt.want); f.store.Desired().Revision != revision {
				t.Error("to leave out a secret is a change")
			}
			put(http.StatusOK, "", body(tt.secret, "0"))
			put(http.StatusOK, "", body("", "0"), keep...)
			put(http.StatusOK, "", body("", "0")) // as after a GET
			stored(tt.want)
			removes := http.StatusOK
			if tt.needed {
				removes = http.StatusUnprocessableEntity
			}
			put(http.StatusOK, "", body(tt.secret, "1"))
			if answer := put(removes, "?dry_run=true", body("", "2"), keep...); !tt.needed &&
				!strings.Contains(answer, "so the director removes it") {
				t.Errorf("a dry run that removes the secret says %s", answer)
			}
			stored(tt.want)
			if put(removes, "", body("", "2"), keep...); !tt.needed {
				stored("")
			}
			if strings.Contains(answers.String(), "s3cret") {
				t.Errorf("answers: %s", answers.String())
			}
		})
	}
}

func TestOnlyAWriterLearnsThatASecretDiffers(t *testing.T) {
	t.Parallel()
	with := func(password, version string) string {
		return `{"version":2,"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.100/24"],` +
			`"auth_pass":"` + password + `","auth_pass_version":` + version + "}"
	}
	f := newFixture(t)
	f.want(t, http.StatusCreated, "PUT", instancePath, with("s3cret", "1"))
	reader := f.readOnly(t, f.config())

	const dryRun, code = instancePath + "?dry_run=true", string(spec.WarningSecretDiffers)
	for body, warns := range map[string]bool{with("s3cret", "1"): false, with("s3cret2", "1"): true, with("s3cret2", "2"): false} {
		if got := f.want(t, http.StatusOK, "PUT", dryRun, body); strings.Contains(got, code) != warns || strings.Contains(got, "s3cret") {
			t.Errorf("%s: a writer gets %s", body, got)
		}
		if got := reader.want(t, http.StatusOK, "PUT", dryRun, body); strings.Contains(got, code) {
			t.Errorf("%s: a reader gets %s", body, got)
		}
	}
}

func passwordOfServer(d spec.Desired) spec.Secret {
	for _, server := range d.RealServers.All() {
		return server.HealthCheck.HTTP.BasicAuth.Password
	}
	return ""
}
