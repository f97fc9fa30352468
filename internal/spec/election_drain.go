package spec

import "net/netip"

// ElectionDrain is a director's part in the drains of one instance, as its partners need it.
type ElectionDrain struct {
	Holds     bool         `json:"holds,omitzero" doc:"the VIPs are on its interfaces"`
	Unplanned bool         `json:"unplanned,omitzero" doc:"it took them without a recent advert from another router"`
	Drains    bool         `json:"drains,omitzero" doc:"it has released them, and still serves its open connections"`
	Age       Duration     `json:"age,omitzero" doc:"while it drains: how long ago it released them"`
	Addresses []netip.Addr `json:"addresses,omitempty" doc:"its own addresses, if it passes packets on as the holder, or if some VIPs are not on the network of its adverts"`

	ForwardsTo netip.Addr `json:"forwards_to,omitzero" doc:"the source of the former holder to which it passes packets on"`
	Forwarded  uint64     `json:"forwarded,omitzero" doc:"packets that it has passed on"`
	Failure    string     `json:"failure,omitempty" doc:"why it cannot pass packets on"`

	ServiceFails bool `json:"service_fails,omitzero" doc:"it holds the VIPs and passes packets on, but its own service fails"`
}
