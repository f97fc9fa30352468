// Package onlink finds the other hosts on a director's links that reply for its VIPs or send VRRP adverts. It uses packet
// sockets of its own, which see packets before the firewall does.
//
// The package changes nothing, and must not depend on the running components of the agent: lvs-agent doctor uses it too.
package onlink

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Director is what the probes need to know about the host that sends them.
type Director struct {
	// Desired has the VRRP instances whose addresses are probed, and the real servers that may hold them.
	Desired    spec.Desired
	Interfaces map[string]spec.NetworkInterface
	// Running has those of the instances that run here.
	Running map[string]spec.VRRPInstanceStatus
}
