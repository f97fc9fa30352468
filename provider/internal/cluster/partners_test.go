package cluster

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// Each apply is a provider instance of its own.
func TestPartnersAreSentWhenTheyChange(t *testing.T) {
	t.Parallel()
	known, partnersSent := `{}`, []string{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			body, _ := io.ReadAll(r.Body)
			known = string(body)
			partnersSent = append(partnersSent, r.URL.Path+" "+known)
			return
		}
		_, _ = io.WriteString(w, `{"version":"test","partners":`+known+`}`)
	}))
	t.Cleanup(server.Close)
	apply := func(others ...string) {
		t.Helper()
		c := &Cluster{Directors: map[string]*Director{}}
		for name, endpoint := range map[string]string{"d1": server.URL, "d2": "https://192.0.2.12:8443", "new": "https://192.0.2.12:8443"} {
			one, err := client.New(client.Config{Name: name, Endpoint: endpoint})
			if err != nil {
				t.Fatal(err)
			}
			c.Directors[name] = NewDirector(one)
		}
		for name := range c.Directors {
			if name != "d1" && (len(others) == 0 || others[0] != name) {
				delete(c.Directors, name)
			}
		}
		c.Introduce()
		c.Directors["d1"].SetPartners(t.Context())
	}
	apply()      // it is alone, and knows that
	apply("d2")  // another one is added
	apply("d2")  // nothing has changed
	apply("new") // it is renamed
	apply()      // it is removed
	want := []string{
		`/v1/partners {"d2":"https://192.0.2.12:8443"}`, `/v1/partners {"new":"https://192.0.2.12:8443"}`, `/v1/partners {}`,
	}
	if diff := cmp.Diff(want, partnersSent); diff != "" {
		t.Errorf("it was told (-want +got):\n%s", diff)
	}
}
