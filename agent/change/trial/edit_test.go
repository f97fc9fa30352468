package trial

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// editOption is one thing that a plan announces.
type editOption func(*spec.PlannedEdit)

// newEdit returns an edit that is compound, unless it has the option simple.
func newEdit(options ...editOption) spec.PlannedEdit {
	e := spec.PlannedEdit{Compound: true, Weights: map[netip.AddrPort]int{}}
	for _, option := range options {
		option(&e)
	}
	return e
}

func simple(e *spec.PlannedEdit)      { e.Compound = false }
func addsUnknown(e *spec.PlannedEdit) { e.AddsUnknown = true }
func rechecks(e *spec.PlannedEdit)    { e.Rechecks = true }
func moves(e *spec.PlannedEdit)       { e.Moves = true }
func destroys(e *spec.PlannedEdit)    { e.Destroys = true }
func dropsVIP(e *spec.PlannedEdit)    { e.RemovesVIP = true }
func addsVIP(e *spec.PlannedEdit)     { e.AddsVIP = true }

// updates announces an update of the virtual server. planBy replaces the placeholder with its edit tag.
func updates(e *spec.PlannedEdit) { e.Updates = "placeholder" }

// weightOf has the weights of real servers, by their numbers.
type weightOf map[byte]int

func writes(weights weightOf) editOption {
	return func(e *spec.PlannedEdit) {
		for server, weight := range weights {
			e.Weights[st.Address(server)] = weight
		}
	}
}

func removes(servers ...byte) editOption {
	return func(e *spec.PlannedEdit) {
		for _, server := range servers {
			e.Removes = append(e.Removes, st.Address(server))
		}
	}
}

var (
	adds3     = writes(weightOf{3: 1})
	removeOld = removes(1, 2)
)
