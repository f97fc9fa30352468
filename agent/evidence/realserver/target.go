package realserver

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ufw limit bans a host for its sixth connection within banWindow. A check at an interval of up to frequentCheck would exceed
// that by itself, so its server has no such limit.
const (
	banWindow     = 30 * time.Second
	frequentCheck = 5 * time.Second
)

// target is what the configuration says about the probes of a real server.
type target struct {
	address  netip.AddrPort
	probes   recommended.Probes
	mayPause bool

	// udpPort is that of a UDP service, and query the datagram with which its check gets a response there.
	udpPort uint16
	query   []byte

	// checkInterval and checkTimeout are 0 without a health check.
	checkInterval, checkTimeout time.Duration
}

func targetOf(v *spec.VirtualServer, address netip.AddrPort, server spec.RealServer) target {
	t := target{address: address, probes: recommended.ProbesOf(v, address, server), mayPause: recommended.MayPause(v, server)}
	if v.Protocol == spec.UDP {
		t.udpPort = uint16(v.Port)
	}

	check := v.Resolve(server).HealthCheck
	if check == nil {
		return t
	}

	t.checkInterval, t.checkTimeout = check.Interval.Std(), check.Timeout.Std()
	if t.udpPort != 0 && t.hasVIP() {
		t.query = probe.QueryOf(check, t.udpPort)
	}
	return t
}

func (t *target) isProbed() bool { return t.probes != recommended.Probes{} }

func (t *target) hasVIP() bool { return t.probes.VIP != spec.VIPPath{} }

// hasSlowCheck reports whether more SYNs could exceed a limit that the server's health check keeps, and so make that check fail.
func (t *target) hasSlowCheck() bool { return t.checkInterval > frequentCheck }

// sparesOwnAddress reports whether a ping replaces the SYN that is the control for the VIP.
func (t *target) sparesOwnAddress() bool { return t.hasSlowCheck() && t.hasVIP() }

// handshake returns the SYN that comes closest to a TCP client's. ok is false if there is none.
func (t *target) handshake() (_ kind, _ spec.VIPPath, ok bool) {
	if t.probes.VIP.Port != 0 {
		return onVIP, t.probes.VIP, true
	}
	return onOwnAddress, t.probes.Own, t.probes.Own.Port != 0
}

// onVIP returns the path to the service's port. A UDP server responds to a SYN there with a reset, which proves the VIP.
func (t *target) onVIP() spec.VIPPath {
	path := t.probes.VIP
	if t.udpPort != 0 {
		path.Port = t.udpPort
	}
	return path
}

// ping returns the path of an echo request to the address that clients reach.
func (t *target) ping() spec.VIPPath {
	path := t.probes.Own
	if t.hasVIP() {
		path = t.probes.VIP
	}
	path.Port = 0
	return path
}
