package daemon

import (
	"context"
	"iter"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fullDirector has one object of each kind.
type fullDirector struct{}

func (fullDirector) Measure(context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	services := map[string]spec.VirtualServerStatus{"web": {RealServers: map[string]spec.RealServerStatus{"192.0.2.21:80": {Check: &spec.CheckFacts{At: time.Now()}}}}}
	services["db"] = spec.VirtualServerStatus{RealServers: map[string]spec.RealServerStatus{"192.0.2.22:5432": {RealServerState: spec.RealServerState{Standby: true}}}}
	services["pool"] = spec.VirtualServerStatus{VirtualServerState: spec.VirtualServerState{Discovery: &spec.DiscoveryState{}}}
	return spec.Status{
		Certificates:  []spec.Certificate{{}},
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {Drops: map[string]uint64{"ttl": 1}, Oddities: map[string]uint64{"interval": 1}}},
		CheckScripts:  map[string]spec.CheckScriptStatus{"gateway": {}},
		AnycastStatus: spec.AnycastStatus{BGPPeers: map[string]spec.BGPPeerState{"router": {}},
			AnycastAddresses: map[string]spec.AnycastAddressState{"web": {}}},
		Hooks: map[string]spec.HookStatus{"vrrp_instance/web/pager": {}},
	}, maps.All(services)
}

// The guide lists every metric that /metrics may have, and no other.
func TestMetricsGuideListsAllMetrics(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() })
	scraped := httptest.NewRecorder()
	httpapi.MetricsHandler(fullDirector{}).ServeHTTP(scraped, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	metrics := firstGroups(`(?m)^# TYPE (lvs_\w+)`, scraped.Body.String())
	counted := make(chan *prometheus.Desc, 100)
	for _, c := range a.reporter.Collectors(nil) {
		c.Describe(counted)
	}
	close(counted)
	for desc := range counted {
		metrics = append(metrics, firstGroups(`fqName: "(\w+)"`, desc.String())...)
	}

	page, err := os.ReadFile("../../templates/guides/metrics.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, cell := range firstGroups("(?m)^\\| (`lvs_.*?`) \\|", string(page)) {
		listed = append(listed, firstGroups(`(\w+)`, cell)...)
	}
	slices.Sort(metrics)
	slices.Sort(listed)
	if diff := cmp.Diff(metrics, listed); diff != "" {
		t.Errorf("metrics (-/metrics +guide):\n%s", diff)
	}
	for _, file := range []string{
		"../../templates/guides/metrics.md.tmpl", "../../examples/monitoring/alerts.yml", "../../examples/monitoring/dashboard.json",
	} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, named := range firstGroups(`\b(lvs_\w+)[^\w*]`, string(text)) {
			ofHistogram := strings.TrimSuffix(strings.TrimSuffix(named, "_bucket"), "_count")
			if !slices.Contains(metrics, named) && !slices.Contains(metrics, ofHistogram) {
				t.Errorf("%s has %s, which does not exist", file, named)
			}
		}
	}
}

func firstGroups(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
