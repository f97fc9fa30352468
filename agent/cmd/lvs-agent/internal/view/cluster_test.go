package view

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director returns the response of a director that has web in that state, with one real server.
func director(name string, state spec.InstanceState, connections uint64) directorStatus {
	return directorStatus{name: name, status: &spec.Status{
		Name: name, IPVS: spec.IPVSStatus{Available: true},
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: state}}},
		VirtualServers: map[string]spec.VirtualServerStatus{"web": {
			VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp},
			RealServers: map[string]spec.RealServerStatus{
				"192.0.2.21:80": {RealServerState: spec.RealServerState{Healthy: true}, ActiveConnections: connections},
			},
		}},
	}}
}

func TestDirectorsAreShownSideBySide(t *testing.T) {
	t.Parallel()
	other := director("d2", spec.InstanceBackup, 0)
	other.status.VirtualServers["mail"] = spec.VirtualServerStatus{VirtualServerState: spec.VirtualServerState{State: spec.ServiceDown}}
	other.status.AnycastAddresses = map[string]spec.AnycastAddressState{"shop": {State: spec.AnycastAdvertised}}
	other.status.BGPPeers = map[string]spec.BGPPeerState{"router": {State: spec.PeerEstablished}}
	var got strings.Builder
	(Cluster{director("d1", spec.InstanceActive, 3), other}).print(Screen{Writer: &got}, nil)
	want := `d2: 1 virtual server down

d1  all is well
d2  1 virtual server down

VRRP INSTANCE  d1      d2
web            active  backup

ANYCAST ADDRESS  d1  d2
shop             -   advertised

BGP PEER  d1  d2
router    -   established

VIRTUAL SERVER  REAL SERVER    d1                      d2
mail                           -                       down
web                            up                      up
                192.0.2.21:80  healthy, 3 connections  healthy, 0 connections
`
	if diff := cmp.Diff(want, trimLines(got.String())); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
}

func TestClusterShowsTheWarningsThatItCounts(t *testing.T) {
	t.Parallel()
	other := director("d2", spec.InstanceBackup, 0)
	web := other.status.VirtualServers["web"]
	web.WarningFields = spec.Warnings{{Object: spec.KindVirtualServer.Named("web"), Message: "the list is stale"}}.Fields()
	other.status.VirtualServers["web"] = web
	var got strings.Builder
	(Cluster{{name: "d1", err: errors.New("timeout")}, other}).print(Screen{Writer: &got}, nil)
	if want := "WARNING: d2: virtual server web: the list is stale\n"; !strings.Contains(got.String(), want) {
		t.Errorf("want %q in:\n%s", want, &got)
	}
}

func TestClusterIsAnErrorIfNoDirectorResponds(t *testing.T) {
	t.Parallel()
	dead := directorStatus{name: "192.0.2.12:8443", err: errors.New("no answer")}
	if err := (Cluster{dead}).Err(); err == nil {
		t.Error("nobody answers, and that is no error")
	}
	some := Cluster{director("d1", spec.InstanceActive, 0), dead}
	if got, want := some.verdict(nil), "192.0.2.12:8443 cannot be reached"; some.Err() != nil || got != want {
		t.Errorf("one answers: %v, %q, want %q", some.Err(), got, want)
	}
}
