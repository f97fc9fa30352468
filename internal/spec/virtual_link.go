package spec

import (
	"fmt"
	"hash/fnv"
)

// VirtualLink is the network interface of a virtual router: a macvlan on the instance's interface that has
// the virtual router's MAC (RFC 9568 §7.3).
type VirtualLink struct {
	Name   string `json:"name"`
	Parent string `json:"parent"`
	// MAC is written as 00:00:5e:00:01:33.
	MAC string `json:"mac"`
}

// VirtualLink returns the network interface that an instance with virtual_mac has for itself.
func (v *VRRPInstance) VirtualLink() (l VirtualLink, has bool) {
	if !v.VirtualMAC {
		return VirtualLink{}, false
	}
	return VirtualLinkOf(v.Interface, v.VirtualRouterID, v.Family()), true
}

// VirtualLinkOf returns the network interface of a virtual router with its own MAC on another interface.
//
// The name contains the family, the VRID and a 24-bit hash of the parent's name. It is therefore distinct for each parent,
// and fits the kernel's limit of 15 bytes.
func VirtualLinkOf(parent string, virtualRouterID int, f Family) VirtualLink {
	version := 4
	if f == IPv6 {
		version = 6
	}

	sum := fnv.New32a()
	_, _ = sum.Write([]byte(parent)) // writing to a hash never fails
	return VirtualLink{
		Name:   fmt.Sprintf("vr%d-%d-%06x", version, virtualRouterID, sum.Sum32()>>8),
		Parent: parent,
		MAC:    VirtualMAC(virtualRouterID, f),
	}
}

// VirtualMAC returns the MAC of a virtual router (RFC 9568 §7.3), written as 00:00:5e:00:01:33.
func VirtualMAC(virtualRouterID int, f Family) string {
	block := 1
	if f == IPv6 {
		block = 2
	}
	return fmt.Sprintf("00:00:5e:00:%02x:%02x", block, virtualRouterID)
}
