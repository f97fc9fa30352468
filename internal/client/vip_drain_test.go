package client

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestAwaitDrainReportsProgressAndOutcome(t *testing.T) {
	const progress = "web is draining: 7 connections open, 1m0s until the timeout\nweb is draining: 2 connections open, 55s until the timeout\n"
	for want, final := range map[string]spec.VRRPInstanceState{
		"the last drain of web completed":                                 {Drain: spec.VIPDrain{Phase: spec.VIPDrained}},
		"the last drain of web reached drain_timeout: 1 connection reset": {Drain: spec.VIPDrain{Phase: spec.VIPDrainTimedOut, Reset: 1}},
		"the last drain of web was aborted (why): 2 connections reset":    {Drain: spec.VIPDrain{Phase: spec.VIPDrainAborted, Reset: 2, Reason: "why"}},
		"error: web is active on this director again":                     {State: spec.InstanceActive, Drain: spec.VIPDrain{Phase: spec.VIPDrained}},
		"error: the agent no longer reports the drain":                    {},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			get := func(context.Context, string) (*instanceObject, error) {
				state := final
				if open := 7 - int(time.Since(began).Seconds()); open > 0 {
					state = spec.VRRPInstanceState{Drain: spec.VIPDrain{Phase: spec.VIPDraining, Connections: open, Deadline: began.Add(time.Minute)}}
				}
				return &instanceObject{Status: spec.VRRPInstanceStatus{VRRPInstanceState: state}}, nil
			}

			var got string
			if err := awaitDrain(t.Context(), get, "web", func(d InstanceDrain) { got += d.String() + "\n" }); err != nil {
				got += "error: " + err.Error()
			}
			if !strings.HasPrefix(got, progress+want) {
				t.Errorf("got:\n%s\nwant:\n%s", got, progress+want)
			}
		})
	}
}

func TestTheWaitCoversTheSyncGroup(t *testing.T) {
	timeout := spec.Duration(time.Minute)
	s := &spec.Snapshot{VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{
		"web":    {Spec: spec.VRRPInstance{SyncGroup: "front", DrainTimeout: &timeout}},
		"web6":   {Spec: spec.VRRPInstance{SyncGroup: "front", DrainTimeout: &timeout}},
		"inside": {Spec: spec.VRRPInstance{SyncGroup: "front"}},
		"mail":   {Spec: spec.VRRPInstance{DrainTimeout: &timeout}},
		"dns":    {},
	}}

	for name, want := range map[string][]string{"web": {"web", "web6"}, "inside": {"inside", "web", "web6"}, "dns": {"dns"}} {
		if got := drainingWith(s, name); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
