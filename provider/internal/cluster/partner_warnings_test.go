package cluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

func TestFailureToSendPartnersIsReportedUnlessTheTokenIsLimited(t *testing.T) {
	t.Parallel()
	for limit, want := range map[string]int{"": 1, "servers:web@192.0.2.0/24": 0} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Token-Limit", limit)
			if r.Method == http.MethodPut {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			_, _ = io.WriteString(w, `{"version":"test","partners":{}}`)
		}))
		t.Cleanup(server.Close)
		api, err := client.New(client.Config{Name: "d1", Endpoint: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		d := NewDirector(api)
		d.Partners = map[string]*Director{"d2": NewDirector(api)}
		d.SetPartners(t.Context())
		var diags diag.Diagnostics
		if (&Cluster{Directors: map[string]*Director{"d1": d}}).AddPartnerWarnings(&diags); len(diags) != want {
			t.Errorf("limit %q: %v", limit, diags)
		}
	}
}

func TestTunnelIsReportedOnlyIfTheDirectorFailsAtIt(t *testing.T) {
	t.Parallel()
	const (
		direct, tunnel = "https://192.0.2.12:8443", "https://127.0.0.1:8452"

		director = `{"version":"test","addresses":["192.0.2.11"],"partners":{},"directors":[{"endpoint":%q,"status":%s}]}`
		partner  = `{"version":"test","addresses":[%q]}`
	)

	for name, test := range map[string]struct {
		partnerAddress, partnerEndpoint string
		directorUses, directorSees      string
		warnings                        int
	}{
		"first apply":              {"192.0.2.12", "", tunnel, "null", 1},
		"partner_endpoint":         {"192.0.2.12", direct, direct, "null", 0},
		"endpoint in agent.hcl":    {"192.0.2.12", "", direct, "null", 0},
		"tunnel between directors": {"192.0.2.12", "", tunnel, "{}", 0},
		"one host":                 {"192.0.2.11", "", tunnel, "null", 0},
	} {
		d1 := directorWith(t, "https://127.0.0.1:8451", fmt.Sprintf(director, test.directorUses, test.directorSees))
		d2 := directorWith(t, tunnel, fmt.Sprintf(partner, test.partnerAddress))
		d2.PartnerEndpoint = test.partnerEndpoint
		c := &Cluster{Directors: map[string]*Director{"d1": d1, "d2": d2}}
		c.Introduce()

		d1.SetPartners(t.Context())

		var diags diag.Diagnostics
		if c.AddPartnerWarnings(&diags); len(diags) != test.warnings {
			t.Errorf("%s: the warnings are %v, want %d", name, diags, test.warnings)
		}
	}
}
