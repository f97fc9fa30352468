package view

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func anycastTable(addresses map[string]spec.AnycastAddressState, now time.Time) table {
	t := table{head: []string{"ANYCAST ADDRESS", "STATE", "SINCE", "REASON"}, states: 1, until: 2, noted: true}
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		v := addresses[name]
		t.add(name, v.State, age(v.Since, now), v.Reason)
	}
	return t
}

func peerTable(peers map[string]spec.BGPPeerState, now time.Time) table {
	t := table{head: []string{"BGP PEER", "STATE", "SINCE", "REASON"}, states: 1, until: 2, noted: true}
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		v := peers[name]
		t.add(name, v.State, age(v.Since, now), v.Reason)
	}
	return t
}
