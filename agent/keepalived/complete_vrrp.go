package keepalived

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// completeVRRP fills in what keepalived decides when it has read everything: defaults, and settings that exclude one
// another.
func (d *director) completeVRRP() {
	for _, v := range d.scripts {
		v.complete()
	}
	d.joinGroups()
	for _, v := range d.instances {
		v.complete(d)
	}
	for _, v := range d.scripts {
		if !v.tracked {
			v.remarks = nil
			v.leave(v.at, "left out: no instance tracks it, and keepalived does not run it")
		}
	}
}

func (v *script) complete() {
	for i := range v.programs {
		if v.user != nil {
			v.programs[i].user = userOf(v, v.user, v.user.words[1:])
		}
	}
	if v.user != nil && v.Process != "" {
		v.idle(v.user, "nothing is started to look for a process")
	}
	switch {
	case v.shell != "":
		v.remarks = nil
		v.leave(v.at, `left out: %s, or set scripts { allow_inline = true } in agent.hcl and use content = "#!/bin/sh\n…"`, needsShell)
	case !v.runs():
		v.remarks = nil
		v.leave(v.at, "left out: it runs nothing, and keepalived ignores it")
	}
	if v.Interval == 0 {
		v.Interval = spec.Duration(time.Second)
	}
	if !v.limited || v.Timeout == 0 {
		v.Timeout = v.Interval
	}
	if v.Timeout > v.Interval {
		v.note(v.at, "it runs every %s, because a run may take so long", short(v.Timeout))
		v.Interval = v.Timeout
	}
}

// joinGroups puts what sync groups say into their members.
func (d *director) joinGroups() {
	for _, g := range d.groups {
		var members []*instance
		for _, v := range d.instances {
			if slices.Contains(g.members, v.name) {
				members = append(members, v)
			}
		}
		if len(members) == 0 {
			d.remarks = append(d.remarks, g.remarks...)
			d.leave(g.at, "left out: none of its instances is here")
			continue
		}
		if len(members) < len(g.members) {
			members[0].look(g.at, "some of its members are no instances")
		}
		for _, v := range members {
			if v.SyncGroup != "" {
				v.look(g.at, "%s is in another sync group already", v.name)
				continue
			}
			v.SyncGroup = objectName(g.name)
		}
		first := members[0]
		first.remarks = append(first.remarks, g.remarks...)
		first.use(g.programs...)
		first.groups = append(first.groups, g.at)
		first.scripts = append(first.scripts, g.scripts...)
		first.processes = append(first.processes, g.processes...)
		for name, track := range g.TrackInterfaces {
			first.trackInterface(name, track)
		}
		for name, hook := range g.Notify {
			if hook.Style == spec.HookKeepalived {
				hook.Style = spec.HookKeepalivedGroup
			}
			if first.Notify == nil {
				first.Notify = map[string]spec.Hook{}
			}
			first.Notify["group-"+name] = hook
		}
	}
}

func (v *instance) trackInterface(name string, track spec.Track) {
	if v.TrackInterfaces == nil {
		v.TrackInterfaces = map[string]spec.Track{}
	}
	if _, there := v.TrackInterfaces[name]; !there {
		v.TrackInterfaces[name] = track
	}
}

func (v *instance) complete(d *director) {
	g := d.globals
	if v.Interface == "" {
		v.Interface = g.defaultInterface
	}
	strict := g.strict
	if v.strict != nil {
		strict = *v.strict
	}
	v.completeAddresses()
	v.completeVersion(g)
	v.completePriority()
	v.completePreemption()
	v.completePassword(strict)
	v.completeUnicast()
	if strict && v.Priority != spec.OwnerPriority {
		v.look(v.at, "vrrp_strict made keepalived drop packets to its addresses, ping among them: here they are taken")
	}
	v.GARP = mixGARP(v.GARP, v.garpSet, g)
	v.track(v.scripts, d)
	v.track(v.processes, d)
	if v.HasIdleWeight() {
		v.look(v.noPreempt, "with it, a tracked weight never moves the role, as in keepalived: to fail over, remove preempt = false or use weight = 0")
	}
}

// mixGARP takes what the instance does not say from the global settings.
func mixGARP(own spec.GARP, said map[string]bool, g *globals) spec.GARP {
	mixed := g.garp
	if said["delay"] {
		mixed.Delay = own.Delay
	}
	if said["repeat"] {
		mixed.Repeat = own.Repeat
	}
	if said["refresh"] {
		mixed.Refresh = own.Refresh
	}
	if said["refresh_repeat"] {
		mixed.RefreshRepeat = own.RefreshRepeat
	}
	return mixed
}

// completeAddresses sorts the addresses into those of the adverts and others.
func (v *instance) completeAddresses() {
	family := spec.Family("")
	for _, a := range v.addresses {
		if !a.excluded {
			family = spec.FamilyOf(a.Addr())
			break
		}
	}
	type place struct {
		netip.Addr
		on string
	}
	taken := map[place]bool{}
	for _, a := range v.addresses {
		if a.on == v.Interface {
			a.on = ""
		}
		// Addresses of the adverts are there once, whatever their interface.
		where := place{a.Addr(), a.on}
		if taken[where] || !a.excluded && taken[place{a.Addr(), "*"}] {
			v.note(a.at, "left out, as keepalived does: the address stands there twice")
			continue
		}
		if taken[where] = true; !a.excluded {
			taken[place{a.Addr(), "*"}] = true
		}
		if a.noTrack && (a.excluded || a.on == "") {
			v.note(a.at, "no_track: the interface is not tracked")
		}
		if a.excluded {
			v.ExcludedAddresses = append(v.ExcludedAddresses, spec.ExcludedAddress{Address: a.Prefix, Interface: a.on, Label: a.label})
			if a.on != "" && !a.noTrack {
				v.trackInterface(a.on, spec.Track{})
			}
			continue
		}
		if spec.FamilyOf(a.Addr()) != family {
			v.look(a.at, "left out, as keepalived does: the instance is %s; make an instance of its own for it", family)
			continue
		}
		v.VirtualAddresses = append(v.VirtualAddresses, a.Prefix)
		v.addressOptions(a)
	}
	if v.VirtualMAC && len(v.AddressesOn()[v.Interface]) == 0 {
		v.VirtualMAC = false
		v.look(v.at, "use_vmac has no effect: no address is on %s, where it could have the virtual MAC", v.Interface)
	}
	if family == spec.IPv6 && len(v.VirtualAddresses) > 0 && !v.VirtualAddresses[0].Addr().IsLinkLocalUnicast() {
		first := slices.IndexFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr().IsLinkLocalUnicast() })
		if first > 0 {
			p := v.VirtualAddresses[first]
			v.VirtualAddresses = slices.Insert(slices.Delete(v.VirtualAddresses, first, first+1), 0, p)
			v.look(v.at, "its link-local address comes first here, as RFC 9568 has it: every keepalived that takes part needs the same list first")
		} else {
			p := netip.MustParsePrefix(fmt.Sprintf("fe80::%x/64", v.VirtualRouterID))
			v.VirtualAddresses = slices.Insert(v.VirtualAddresses, 0, p)
			v.look(v.at, "%s is new: the first address is link-local, as RFC 9568 has it; every keepalived that takes part needs the same list first", p)
		}
	}
}

// addressOptions says on which interface and with which label an address of the adverts is.
func (v *instance) addressOptions(a address) {
	if a.on == "" && a.label == "" {
		return
	}
	if v.AddressOptions == nil {
		v.AddressOptions = map[netip.Prefix]spec.AddressOptions{}
	}
	v.AddressOptions[a.Prefix] = spec.AddressOptions{Interface: a.on, Label: a.label}
	weighted := v.TrackInterfaces[a.on].Weight != 0
	switch {
	case a.on == "":
	case a.noTrack && weighted:
		v.note(a.at, "no_track: the weight of %s in track_interfaces counts", a.on)
	case a.noTrack:
		v.look(a.at, "no_track: the instance is in fault while %s is down, unless track_interfaces gives it a weight", a.on)
	case weighted:
		v.look(a.at, "keepalived is in fault while %s is down, whatever weight it has in track_interface: here the weight counts", a.on)
	}
}

func (v *instance) completeVersion(g *globals) {
	if v.Version == 0 {
		v.Version = g.version
	}
	if v.Family() == spec.IPv6 && v.Version == spec.VRRPv2 {
		v.Version = spec.VRRPv3
	}
	if v.Version != spec.VRRPv3 || v.Family() != spec.IPv4 {
		v.ChecksumCompatibility = spec.ChecksumRFC9568 // the default: there is one checksum alone
	} else if v.ChecksumCompatibility == "" {
		v.ChecksumCompatibility = g.checksum
	}
	if v.Version == spec.VRRPv3 {
		if v.Family() == spec.IPv4 && v.ChecksumCompatibility == spec.ChecksumRFC9568 {
			v.look(v.at, `a keepalived before 2.2.8 ignores v3_checksum_as_v2, drops adverts with this checksum, and both are active: `+
				`beside one set checksum_compatibility = "rfc5798" until it is gone`)
		}
		return
	}
	if whole := math.Ceil(v.AdvertisementInterval.Std().Seconds()); whole != v.AdvertisementInterval.Std().Seconds() {
		v.AdvertisementInterval = spec.Duration(time.Duration(whole) * time.Second)
		v.look(v.at, "version 2 has whole seconds: its interval is %s", short(v.AdvertisementInterval))
	}
	if !v.AcceptMode {
		v.AcceptMode = true
		v.look(v.at, "no_accept goes with version 3: packets to the addresses are taken")
	}
}

func (v *instance) completePriority() {
	if v.Priority == 0 {
		v.Priority = spec.DefaultPriority
		if v.state == "MASTER" {
			v.Priority = spec.OwnerPriority
		}
	}
	if v.Priority == spec.OwnerPriority {
		v.Priority = spec.OwnerPriority - 1
		v.look(v.at, "its priority is 254: 255 is for a machine that has the addresses as its own, also while it is not active")
	}
}

func (v *instance) completePreemption() {
	v.Preempt = true
	if v.noPreempt != nil {
		if v.state == "MASTER" {
			v.look(v.noPreempt, "it never worked beside state MASTER, and does not here: for what was meant, set preempt = false")
		} else {
			v.Preempt = false
		}
	}
	if v.preemptDelay == nil || v.PreemptDelay == 0 {
		return
	}
	switch {
	case v.state == "MASTER":
		v.look(v.preemptDelay, "it never worked beside state MASTER, and does not here: for what was meant, set preempt_delay = %q", short(v.PreemptDelay))
		v.PreemptDelay = 0
	case !v.Preempt:
		v.note(v.preemptDelay, "it has no effect beside nopreempt")
		v.PreemptDelay = 0
	}
}

// completePassword puts the password into AuthPass as keepalived sends it.
func (v *instance) completePassword(strict bool) {
	s := v.password
	if v.authType == "AH" {
		v.look(v.at, "auth_type AH does not exist here, and protects nothing: take it out of keepalived.conf on all directors first")
		return
	}
	switch {
	case s == nil:
		if v.authAt != nil {
			v.idle(v.authAt, "there is no password")
		}
		return
	case v.authType != "PASS" || s.word(1) == "":
		v.note(s, "keepalived sends no password: the authentication has no type PASS or no password")
		return
	case strict:
		v.idle(s, "keepalived sends no password with vrrp_strict, and neither do agents")
		return
	case v.Version == spec.VRRPv3:
		v.idle(s, "keepalived sends no password with version 3")
		return
	}
	password := s.word(1)
	if len(password) > spec.MaxAuthPass {
		v.note(s, "keepalived sends the first %d bytes alone: give these", spec.MaxAuthPass)
		password = password[:spec.MaxAuthPass]
	}
	v.AuthPass, v.AuthPassVersion = spec.Secret(password), 1
}

func (v *instance) completeUnicast() {
	if len(v.peers) == 0 {
		if v.peerAt != nil {
			v.note(v.peerAt, "there are no peers, so adverts go to the multicast group")
		}
		for _, s := range v.unicast {
			v.note(s, "it has no effect without unicast peers: adverts go to the multicast group")
		}
		v.UnicastSource, v.UnicastTTL = netip.Addr{}, spec.DefaultTTL
		return
	}
	for _, peer := range v.peers {
		if peer != v.UnicastSource && !slices.Contains(v.UnicastPeers, peer) {
			v.UnicastPeers = append(v.UnicastPeers, peer)
		}
	}
}

// track resolves the scripts and processes that an instance names.
func (v *instance) track(list []tracked, d *director) {
	for _, t := range list {
		i := slices.IndexFunc(d.scripts, func(s *script) bool { return s.name == t.name })
		if i < 0 {
			v.look(t.at, "keepalived ignores it: there is no such script")
			continue
		}
		s := d.scripts[i]
		s.tracked = true
		track := spec.Track{Weight: s.weight, Inverse: s.inverse}
		if t.weight != nil {
			track.Weight = *t.weight
		}
		if t.inverse != nil {
			track.Inverse = *t.inverse
		}
		if s.shell != "" {
			v.look(t.at, "not tracked, because the script is left out: add it as track_scripts = { %s = { weight = %d } }", objectName(s.name), track.Weight)
			continue
		}
		if !s.runs() {
			v.look(t.at, "keepalived ignores it: the script runs nothing")
			continue
		}
		if v.TrackScripts == nil {
			v.TrackScripts = map[string]spec.Track{}
		}
		v.TrackScripts[objectName(s.name)] = track
	}
}
