package spec

import "net/netip"

// MaxServersPerEdit bounds the size of a plan note. A larger edit takes several notes.
const MaxServersPerEdit = 64

// PlannedEdit is part of what one Terraform plan changes about an existing virtual server. All parts together let a director
// distinguish the first half of a correct edit from a mistake.
type PlannedEdit struct {
	Compound bool `json:"compound,omitzero" doc:"the service may be unable to serve between the writes of this plan"`

	Weights     map[netip.AddrPort]int `json:"weights,omitempty" doc:"weights of the real servers that the plan writes; 0 for a backup server"`
	Removes     []netip.AddrPort       `json:"removes,omitempty" doc:"real servers that the plan removes, unless they are also in weights"`
	AddsUnknown bool                   `json:"adds_unknown,omitzero" doc:"the plan writes real servers that are not known until apply"`
	Rechecks    bool                   `json:"rechecks,omitzero" doc:"the plan changes the health check or the forwarding of single real servers"`

	Updates  string `json:"updates,omitempty" doc:"hash of the virtual server before the plan, if the plan updates it"`
	Moves    bool   `json:"moves,omitzero" doc:"the update changes its address"`
	Destroys bool   `json:"destroys,omitzero" doc:"the plan destroys the virtual server"`

	RemovesVIP bool `json:"removes_vip,omitzero" doc:"the plan removes its present address from a VRRP instance or anycast address"`
	AddsVIP    bool `json:"adds_vip,omitzero" doc:"the plan adds its planned address to one"`
}

// EditTag returns the value of PlannedEdit.Updates. It ignores follow, which renaming a VRRP instance rewrites.
func (v *VirtualServer) EditTag() string {
	tagged := *v
	tagged.Follow = ""
	etag := ETag(tagged)
	return etag[1 : len(etag)-1]
}

// PrimaryWeight returns what a healthy server adds to the quorum of the primary servers.
func (v RealServer) PrimaryWeight() int {
	if v.Backup {
		return 0
	}
	return v.Weight
}

// SameReach reports whether two forms of a server have the same health check and forwarding, apart from secrets.
func (v RealServer) SameReach(other RealServer) bool {
	own, theirs := v.Only(ChangesReach), other.Only(ChangesReach)
	return own == theirs || ETag(own) == ETag(theirs)
}

func (e *PlannedEdit) validate() (errs FieldErrors) {
	if e == nil {
		return nil
	}
	if len(e.Weights)+len(e.Removes) > MaxServersPerEdit {
		errs.add("", "send at most %d real servers in one note", MaxServersPerEdit)
		return errs
	}

	check := func(pointer string, address netip.AddrPort) {
		if !address.IsValid() || address.Addr().Zone() != "" {
			errs.add(pointer, "write each real server as address:port, without a zone")
		}
	}
	for address := range e.Weights {
		check("/weights", address)
	}
	for _, address := range e.Removes {
		check("/removes", address)
	}

	if err := ValidateID(e.Updates); err != nil {
		errs.add("/updates", "%s", err)
	}
	return errs
}

// EditPlanned reports whether any plan has announced an edit of a virtual server that may need a stage.
func (d Desired) EditPlanned(name string) bool {
	for _, n := range d.PlanNotes[OwnershipKey(KindVirtualServer, name)] {
		if n.Edit != nil && n.Edit.Compound {
			return true
		}
	}
	return false
}
