package daemon

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

func TestReload_AppliesReloadableSettingsAndNamesTheRest(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(p *host.Host) { p.UsePrograms(host.NewSandbox(config.Config{})) })
	begin(t, a)
	put := func(name string) int {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+a.Address().String()+"/v1/check-scripts/"+name, strings.NewReader(script))
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
		return response.StatusCode
	}
	if got := put("first"); got != http.StatusCreated {
		t.Fatal(got)
	}
	c := a.sys.Config
	c.Limits.Objects, c.Limits.Connections, c.DriftPolicy, c.OnStop, c.Log.Level = 1, 20, config.DriftReport, config.OnStopRelease, "debug"
	c.Programs = []config.Program{{Path: "/no/notify.sh", Place: "agent.hcl:7"}}
	c.Listen, c.StateDir, c.TLS = "127.0.0.1:1", "/elsewhere", &config.TLS{MinimumVersion: config.TLS12}
	left, err := a.Reload(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"listen", "state_dir", "tls.minimum_version"}, left); diff != "" {
		t.Errorf("what takes another process (-want +got):\n%s", diff)
	}
	if got := put("second"); got != http.StatusInsufficientStorage {
		t.Errorf("an object more than there may be now is answered %d", got)
	}
	if got := a.sys.Reloaded.Load().OnStop; got != config.OnStopRelease {
		t.Errorf("on_stop is %s", got)
	}
	const broken = `agent.hcl:7: program "/no/notify.sh": /no: does not exist on this director: put the program there`
	if got := a.reporter.Status(t.Context()).Warnings; !slices.Contains(got, broken) {
		t.Errorf("it warns of %q, and not of %s", got, broken)
	}
	c.Limits.Objects = 0
	if _, err := a.Reload(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if got := put("second"); got != http.StatusCreated {
		t.Errorf("when there is room again it is answered %d", got)
	}
}
