package provider

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// failRequests returns a fault that responds to requests of a method with a problem.
func failRequests(method string, status int, problem string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != method {
			return false
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		_, _ = w.Write([]byte(problem)) // the client may be gone
		return true
	}
}

const deletedOrOlder = "If the object was deleted during this run, plan again. Otherwise, upgrade lvs-agent on that director"

const otherVersion = "The agent's version differs from the provider's: upgrade lvs-agent on that director"

func TestOlderAgentWithoutAnAttributeIsNamedAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d2"].setFault(failRequests("PUT", http.StatusBadRequest,
		`{"type":"about:blank","status":400,"detail":"rise: unknown field","errors":[{"pointer":"/rise","detail":"unknown field: the object has command"}]}`))
	wantRejection(t, providerBlock(directors)+goodScript, "On d2: unknown field: the object has command. "+otherVersion)
	wantNoWrites(t, directors)
}

func TestAgentWithoutRecommendedNeedsAnUpgradeOrFalse(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	reject := failRequests("PUT", http.StatusBadRequest,
		`{"type":"about:blank","status":400,"detail":"recommended: unknown field","errors":[{"pointer":"/recommended","detail":"unknown field"}]}`)
	directors["d2"].setFault(func(w http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body) // the handler rejects a truncated one
		r.Body = io.NopCloser(bytes.NewReader(body))
		return bytes.Contains(body, []byte(`"recommended"`)) && reject(w, r)
	})

	wantRejection(t, providerBlock(directors)+bareServiceWith(""),
		"On d2: the agent is too old for recommended, which defaults to true: upgrade lvs-agent on that director first, or set recommended = false")
	wantNoWrites(t, directors)

	runSteps(t, resource.TestStep{Config: providerBlock(directors) + bareServiceWith("recommended = false")})
}

func TestOlderAgentWithoutARouteIsNamedAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d1"].setFault(failRequests("PUT", http.StatusNotFound,
		`{"type":"about:blank","status":404,"detail":"there is no route /v1/check-scripts/gateway"}`))
	wantRejection(t, providerBlock(directors)+goodScript, "On d1: there is no route /v1/check-scripts/gateway. "+deletedOrOlder)
	wantNoWrites(t, directors)
}

// addToSpecs makes a director return a member that only a newer version knows, after each occurrence of a text.
func addToSpecs(d *testDirector, after string) {
	d.setFault(func(w http.ResponseWriter, r *http.Request) bool {
		r.Header.Del("Accept-Encoding")
		response := httptest.NewRecorder()
		d.api.ServeHTTP(response, r)

		maps.Copy(w.Header(), response.Header())
		w.Header().Del("Content-Length")
		w.WriteHeader(response.Code)
		_, _ = io.WriteString(w, strings.ReplaceAll(response.Body.String(), after, after+`"newer":true,`)) // the client may be gone
		return true
	})
}

// Each case ends with a destroy, which must still work.
func TestObjectWithAnUnknownAttributeIsNotUpdated(t *testing.T) {
	t.Parallel()
	const check = `
resource "lvs_check_script" "web" {
  name = "web"
  fall = 1
  tcp  = { port = 80 }
}`
	const server = `
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
}
resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = 80
  weight         = 1
}`
	for name, tt := range map[string]struct{ config, old, edited, after, attribute string }{
		"nested":      {check, "fall = 1", "fall = 2", `"tcp":{`, "tcp.newer"},
		"renamed":     {server, `name              = "web"`, `name = "other"`, `"spec":{`, "newer"},
		"real server": {server, "weight         = 1", "weight = 2", `"spec":{`, "newer"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			config := providerBlock(directors) + tt.config
			runSteps(t,
				resource.TestStep{Config: config},
				resource.TestStep{Config: config, PreConfig: func() { addToSpecs(directors["d2"], tt.after) }},
				resource.TestStep{
					PreConfig: func() {
						for _, d := range directors {
							d.takeRequests("")
						}
					},
					Config:        strings.Replace(config, tt.old, tt.edited, 1),
					ExpectError:   errorWith("On d2: the object has the attribute " + tt.attribute + ", which this provider does not know"),
					PostApplyFunc: func() { wantNoWrites(t, directors) },
				},
			)
		})
	}
}

// Fields that only a newer agent knows are ignored.
func TestUnknownFieldsOfANewerAgentAreIgnored(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	front := directors["d2"].server.Config.Handler
	directors["d2"].server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		front.ServeHTTP(&newerResponse{ResponseWriter: w}, r)
	})
	config := providerBlock(directors) + goodScript
	runSteps(t, resource.TestStep{Config: config})
}

// newerResponse adds an unknown field to every object in a response.
type newerResponse struct {
	http.ResponseWriter
	begun bool
}

func (a *newerResponse) WriteHeader(status int) {
	a.Header().Del("Content-Length")
	a.ResponseWriter.WriteHeader(status)
}

func (a *newerResponse) Write(b []byte) (int, error) {
	if rest, isObject := strings.CutPrefix(string(b), "{"); isObject && !a.begun {
		a.begun = true
		_, err := a.ResponseWriter.Write([]byte(`{"newer":{"than":"this"},` + rest))
		return len(b), err
	}
	return a.ResponseWriter.Write(b)
}

func TestAgentBeforeTheOldestSupportedReleaseIsNamedAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	directors["d1"].report(func(s *spec.Status) { s.Version = "0.11.0-dev.20270101000000+g1234567" })
	directors["d2"].report(func(s *spec.Status) { s.Version = "0.9.0" })
	config := providerBlock(directors, `on_unreachable = "warn"`) + goodScript

	wantRejection(t, config, "director d2 runs lvs-agent 0.9.0, but this provider requires 0.10.0 or later")
	wantNoWrites(t, directors)

	directors["d2"].report(func(s *spec.Status) { s.Version = "0.10.0" })
	runSteps(t, resource.TestStep{Config: config})
}
