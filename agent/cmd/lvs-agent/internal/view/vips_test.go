package view

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// draining returns a pair whose VIP moved to d2 a minute ago.
func draining(now time.Time) spec.Cluster {
	moved := now.Add(-time.Minute)
	former := spec.VRRPInstanceStatus{
		VirtualAddresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")},
		Trackers:         []spec.TrackerStatus{{Kind: spec.TrackerScript, Name: "nginx", Result: spec.TrackerPassing}},
	}
	holder := former

	former.Terms = []spec.Term{{Began: now.Add(-50 * time.Hour), Ended: moved, Served: moved, Witnessed: true, Reason: "manual failover"}}
	former.Drain = spec.VIPDrain{Phase: spec.VIPDraining, Connections: 12, Deadline: now.Add(4 * time.Minute)}
	holder.Terms = []spec.Term{{Began: moved, Serving: true}}
	holder.State, holder.Path.Verdict = spec.InstanceActive, spec.VerdictYes

	d1, d2 := director("d1", spec.InstanceBackup, 0), director("d2", spec.InstanceActive, 0)
	d1.Status.VRRPInstances["web"], d2.Status.VRRPInstances["web"] = former, holder
	return spec.Cluster{Directors: []spec.ClusterDirector{d1, d2, {Name: "d3"}}}
}

func TestVIPIsShownInDetail(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var got strings.Builder
	printVIPs(Screen{Writer: &got}, draining(now), nil, now)

	want := `
VIP 192.0.2.100 (web)  d1                                               d2        d3
  check script nginx   passing                                          passing   ?
  test client          -                                                connects  ?
  drain                draining for at most 4m0s (12 connections open)  -         ?
  last served          1m0s ago                                         now       ?
  1m0s ago, moved from d1 to d2: manual failover
  2d2h ago, taken by d1
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
}

func TestOfManyVIPsTheUrgentOrNamedOnesAreShown(t *testing.T) {
	t.Parallel()
	now := time.Now()
	c := draining(now)
	for i := range 300 {
		c.Directors[0].Status.VRRPInstances[fmt.Sprint("site", i)] = spec.VRRPInstanceStatus{Terms: []spec.Term{{Began: now}}}
	}

	var featured, named strings.Builder
	printVIPs(Screen{Writer: &featured}, c, nil, now)
	printVIPs(Screen{Writer: &named}, c, []string{"site77"}, now)

	if got := featured.String(); !strings.HasPrefix(got, "\nVIP 192.0.2.100 (web)") || !strings.Contains(got, "5 of 301") {
		t.Errorf("printed:\n%s", got)
	}
	if got := named.String(); strings.Count(got, "VIP") != 1 || !strings.Contains(got, "(site77)") {
		t.Errorf("printed:\n%s", got)
	}
}

func TestClusterJSONHasOneStatusOnEachLine(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	if err := PrintClusterJSON(&got, draining(time.Now())); err != nil {
		t.Fatal(err)
	}

	first, second, _ := strings.Cut(got.String(), "\n")
	if !strings.HasPrefix(first, `{"name":"d1"`) || !strings.Contains(first, `"from":"d1","to":"d2","reason":"manual failover"`) {
		t.Errorf("the first line is %s", first)
	}
	if err := spec.Decode([]byte(second), new(spec.Status)); err != nil {
		t.Errorf("the rest is %s: %v", second, err)
	}
}
