package serving_test

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func withMySQL(s *spec.Snapshot, state spec.CheckScriptState, link spec.ReplicaState) *spec.Snapshot {
	state.Replica.State = link
	s.CheckScripts = map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{"db": {
		Spec: st.Decode[spec.CheckScript](`"mysql":{"port":3306,"user":"lvs","role":"writable"}`), Status: state,
	}}
	return s
}

func activeWriter(link spec.ReplicaState) *spec.Snapshot {
	return withMySQL(proxy(spec.InstanceActive, ""), spec.CheckScriptState{Passing: true}, link)
}

func backupWriter(link spec.ReplicaState) *spec.Snapshot {
	return withMySQL(proxy(spec.InstanceBackup, ""), spec.CheckScriptState{Passing: true}, link)
}

func readOnlyReplica(link spec.ReplicaState) *spec.Snapshot {
	return withMySQL(proxy(spec.InstanceFault, "no standby"), spec.CheckScriptState{Standby: true}, link)
}

func TestReplicationBehindAVIP(t *testing.T) {
	t.Parallel()
	const broken = "not_replicating [not_redundant replication_stopped] 0"
	dead := proxy(spec.InstanceFault, "no tracker_fails")

	type directors = []*spec.Snapshot
	for name, c := range map[string]struct {
		directors directors
		// want has the reason for redundant, the problems and the number of pieces of advice.
		want string
	}{
		"healthy":                {directors{activeWriter("running"), backupWriter("running")}, "ok [] 0"},
		"Galera or older agents": {directors{activeWriter(""), backupWriter("")}, "ok [] 0"},
		"backup stopped":         {directors{activeWriter("running"), backupWriter("stopped")}, broken},
		"backup disconnected":    {directors{activeWriter("running"), backupWriter("disconnected")}, broken},
		"backup reset":           {directors{activeWriter("running"), backupWriter("unconfigured")}, broken},
		"no sources at all":      {directors{activeWriter("unconfigured"), backupWriter("unconfigured")}, "ok [] 1"},
		"holder disconnected":    {directors{activeWriter("disconnected"), backupWriter("running")}, "ok [replication_stopped] 0"},
		"after a takeover":       {directors{activeWriter("disconnected"), dead}, "tracker_fails [not_redundant] 0"},
		"outdated successor":     {directors{activeWriter("stopped"), dead}, "tracker_fails [not_redundant replication_stopped] 0"},
		"replica stopped":        {directors{activeWriter(""), readOnlyReplica("stopped")}, broken},
		"replica reset":          {directors{activeWriter(""), readOnlyReplica("unconfigured")}, broken},
		"one of two replicas":    {directors{activeWriter(""), readOnlyReplica("stopped"), readOnlyReplica("running")}, "standby [replication_stopped] 0"},
		"no privilege":           {directors{activeWriter(""), readOnlyReplica("unknown")}, "standby [] 1"},
		"primary is dead":        {directors{dead, readOnlyReplica("disconnected")}, "no_holder [not_served] 0"},
	} {
		report := reportOn(c.directors...)
		v := report.VRRPInstances["vi"]
		if got := fmt.Sprint(v.Redundant.Reason, " ", v.Problems, " ", len(report.Advice)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestDisconnectedBackupIsReadyOnlyIfTheWriterFails(t *testing.T) {
	t.Parallel()
	for writer, want := range map[spec.CheckScriptState]spec.Reason{
		{Passing: true}: serving.NotReplicating,
		{Passing: true, Reason: "connection refused"}: serving.OK,
		{Reason: "connection refused"}:                serving.OK,
	} {
		c := serving.Cluster{"d1": withMySQL(proxy(spec.InstanceActive, ""), writer, ""), "d2": backupWriter("disconnected")}
		if got := c.Ready("d2", c["d1"].VRRPInstances["vi"].Spec.VIPs()[0]); got.Reason != want {
			t.Errorf("%+v: %+v, want %s", writer, got, want)
		}
	}
}
