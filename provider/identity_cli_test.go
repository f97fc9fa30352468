package provider

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// wantStateIdentity compares the identity of the only resource in the state, as JSON.
func wantStateIdentity(t *testing.T, w workspace, want string) {
	t.Helper()
	var state struct {
		Values struct {
			Root struct {
				Resources []struct{ Identity json.RawMessage }
			} `json:"root_module"`
		}
	}
	if err := json.Unmarshal([]byte(w.must(t, "show", "-json")), &state); err != nil {
		t.Fatal(err)
	}
	if got := state.Values.Root.Resources; len(got) != 1 || string(got[0].Identity) != want {
		t.Errorf("the state has the identities %s, want %s", got, want)
	}
}

func TestTerraformImportsByIdentity(t *testing.T) {
	requireTerraform(t, 12)
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		identity := fmt.Sprintf(`{"name":%q}`, o.key)
		switch o.kind {
		case spec.KindIPVSSettings:
			identity = `{"id":"default"}`
		case spec.KindRealServerGroup:
			identity = `{"virtual_server":"web"}`
		case spec.KindRealServer:
			identity = `{"address":"192.0.2.21","port":80,"virtual_server":"web"}`
		}
		d1.change(o.kind, o.key, o.updated)
		d2.change(o.kind, o.key, o.updated)
		w := newRootModule(t, block)
		w.write(t, "resource.tf", strings.Replace(o.config, o.update[0], o.update[1], 1))
		w.write(t, "import.tf", fmt.Sprintf("import {\n  to = %s\n  identity = %s\n}\n", o.address, identity))

		w.mustPrint(t, "1 imported, 0 added", "apply", "-auto-approve")
		wantStateIdentity(t, w, identity)
		w.must(t, "plan", "-detailed-exitcode")
	})
}

func TestTerraformUpdatesTheIdentityAtARename(t *testing.T) {
	requireTerraform(t, 12)
	t.Parallel()
	w := newRootModule(t, providerBlock(newDirectors(t, "d1", "d2")))
	config := objectCases()["virtual server"].config
	w.write(t, "resource.tf", config)
	w.must(t, "apply", "-auto-approve")
	wantStateIdentity(t, w, `{"name":"web"}`)

	w.write(t, "resource.tf", replaceOnce(t, config, `"web"`, `"www"`))
	w.mustPrint(t, "0 added, 1 changed, 0 destroyed", "apply", "-auto-approve")
	wantStateIdentity(t, w, `{"name":"www"}`)
}
