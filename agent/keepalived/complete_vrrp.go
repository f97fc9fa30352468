package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// completeVRRP applies keepalived's post-parse rules: defaults, and mutually exclusive settings.
func (d *director) completeVRRP() {
	var names namespace
	for _, v := range d.scripts {
		v.complete()
		if v.runs() || v.shell != "" {
			v.name = names.unique(objectName(v.name))
		}
	}
	d.scriptIndex = indexScripts(d.scripts)

	for _, v := range d.instances {
		// In keepalived, state MASTER without a priority means priority 255.
		impliedOwner := v.Priority == 0 && v.state == "MASTER"
		v.owner = v.Priority == spec.OwnerPriority || impliedOwner
	}
	d.joinGroups()
	d.completeRules()
	for _, v := range d.instances {
		v.complete(d)
	}
	for _, g := range d.groups {
		if len(g.instances) > 0 {
			g.checkPriorities()
		}
	}

	for _, v := range d.scripts {
		if !v.tracked {
			v.remarks = nil
			v.add(v.at, v.at.shown(true), false, "omitted: no instance tracks it, and keepalived does not run it")
		}
	}

	if g := d.globals; g.sync != nil && g.sync.words[0] == "lvs_sync_daemon_interface" {
		g.settings.ConnectionSync.SyncID = 0 // only lvs_sync_daemon defaults to the instance's ID
	}
}

func (v *script) complete() {
	for i := range v.programs {
		if v.user != nil {
			v.programs[i].user = userOf(v, v.user, v.user.words[1:])
		}
	}
	if v.user != nil && v.Process != "" {
		v.idle(v.user, "a process check starts no program")
	}
	if v.user != nil && v.IsBuiltIn() {
		v.idle(v.user, "a built-in check starts no program")
	}

	switch {
	case v.shell != "":
		v.remarks = nil
		v.omit(v.at, `omitted: %s, or set scripts { allow_inline = true } in agent.hcl and use content = "#!/bin/sh\n…"`, needsShell)
	case !v.runs():
		v.remarks = nil
		v.omit(v.at, "omitted: it runs nothing, and keepalived ignores it")
	}

	v.completeTimeout()
}

// completeTimeout sets the script's timeout, which an agent does not allow to exceed the interval.
func (v *script) completeTimeout() {
	if !v.limited {
		v.Timeout = v.Interval
	}
	if v.ownTimeout > 0 {
		v.Timeout = min(v.Timeout, v.ownTimeout)
	}

	switch {
	case v.Timeout <= v.Interval:
	case v.Process != "":
		v.Timeout = v.Interval
		v.idle(v.at.find("timeout"), "a process check starts no program")
	default:
		v.differ(v.at, "it runs every %s instead of every %s, because a timeout cannot exceed the interval: to fail over as fast as before, lower both",
			short(v.Timeout), short(v.Interval))
		v.Interval = v.Timeout
	}
}

// joinGroups connects sync groups and their members. The first member gets the group's hooks and remarks.
func (d *director) joinGroups() {
	for _, g := range d.groups {
		found, members := 0, setOf(g.members)
		for _, v := range d.instances {
			if !members[v.name] {
				continue
			}
			found++
			if v.group != nil {
				v.todo(g.at, "%s is already in another sync group", v.name)
				continue
			}
			v.group = g
			v.SyncGroup = objectName(g.name)
			g.instances = append(g.instances, v)
		}

		if len(g.instances) == 0 {
			d.remarks = append(d.remarks, g.remarks...)
			d.omit(g.at, "omitted: none of its instances is here")
			continue
		}
		if found < len(g.members) {
			g.todo(g.at, "some of its members are not instances")
		}

		g.resolve(d)
		first := g.instances[0]
		first.remarks = append(first.remarks, g.remarks...)
		first.use(g.programs...)
		first.groups = append(first.groups, g.at)

		for name, hook := range g.Notify {
			if hook.Style == spec.HookKeepalived {
				hook.Style = spec.HookKeepalivedGroup
			}
			if first.Notify == nil {
				first.Notify = map[string]spec.Hook{}
			}
			first.Notify[groupHookPrefix+name] = hook
		}
	}
}

func (v *instance) complete(d *director) {
	g := d.globals
	v.Interface = cmp.Or(v.Interface, g.defaultInterface)
	strict := g.strict
	if v.strict != nil {
		strict = *v.strict
	}

	v.completeAddresses()
	v.completeRoutes()
	v.completeVersion(g)
	v.completeInterval()
	v.completePriority()
	v.completeAccept(strict)
	v.completePreemption(strict)
	v.completeHMAC(strict)
	v.completePassword(strict)
	v.completeUnicast()
	v.completeGARP(g)
	v.completeTracking(d)

	if v.HasIdleWeight() {
		v.todo(v.noPreempt, "with it, a tracked weight never causes a failover, as in keepalived: to fail over, remove preempt = false, "+
			`use weight = 0, or set yield_on = ["service"] once all directors run the agent`)
	}
}

func (v *instance) completeGARP(g *globals) {
	v.GARP = g.garp
	for _, change := range v.garpChanges {
		change(&v.GARP)
	}

	// Only vrrp_min_garp sets this count to 0, and a refresh then sends nothing.
	if v.GARP.RefreshRepeat == 0 {
		if v.GARP.Refresh != 0 {
			v.note(v.at.find("garp_master_refresh"), "vrrp_min_garp disables garp_master_refresh")
		}
		v.GARP.Refresh, v.GARP.RefreshRepeat = 0, 1
	}
}

// completeAddresses splits the addresses into advertised and excluded ones.
func (v *instance) completeAddresses() {
	first := map[netip.Addr]address{}
	for _, excluded := range []bool{false, true} {
		for _, a := range v.addresses {
			if a.excluded != excluded {
				continue
			}
			if a.on == v.Interface {
				a.on = ""
			}

			if before, twice := first[a.Addr()]; twice {
				v.reportDuplicate(a, before)
				continue
			}
			first[a.Addr()] = a

			// reconcileAddresses reports no_track for an advertised address on another interface.
			advertisedElsewhere := !a.excluded && a.on != ""
			if a.noTrack && !advertisedElsewhere {
				v.note(a.at, "no_track: the interface is not tracked")
			}

			if excluded {
				v.ExcludedAddresses = append(v.ExcludedAddresses, spec.ExcludedAddress{Address: a.Prefix, Interface: a.on, Label: a.label})
				continue
			}
			v.VirtualAddresses = append(v.VirtualAddresses, a.Prefix)
			v.addressOptions(a)
		}
	}

	if v.VirtualMAC && len(v.AddressesOn()[v.Interface]) == 0 {
		v.VirtualMAC = false
		v.todo(v.at, "use_vmac has no effect: no address is on %s, where it could have the virtual MAC", v.Interface)
	}
	if v.family == spec.IPv6 && len(v.VirtualAddresses) > 0 && !v.VirtualAddresses[0].Addr().IsLinkLocalUnicast() {
		v.putLinkLocalFirst()
	}
}

// putLinkLocalFirst moves a link-local address to the front of the list, or adds one there.
func (v *instance) putLinkLocalFirst() {
	first := slices.IndexFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr().IsLinkLocalUnicast() })
	if first > 0 {
		p := v.VirtualAddresses[first]
		v.VirtualAddresses = slices.Insert(slices.Delete(v.VirtualAddresses, first, first+1), 0, p)
		v.todo(v.at, "its link-local address comes first here, as RFC 9568 requires: every keepalived in the virtual router needs the same list first")
	} else {
		p := netip.MustParsePrefix(fmt.Sprintf("fe80::%x/64", v.VirtualRouterID))
		v.VirtualAddresses = slices.Insert(v.VirtualAddresses, 0, p)
		v.todo(v.at, "%s is new: the first address is link-local, as RFC 9568 requires; every keepalived in the virtual router needs the same list first", p)
	}
}

// reportDuplicate reports an address that is omitted because the instance already has it.
func (v *instance) reportDuplicate(a, first address) {
	switch {
	case !a.excluded:
		v.differ(a.at, "the address is listed twice, and an agent advertises it once; keepalived up to 2.3.2 advertises both and drops "+
			"adverts with another list, so both directors become active: remove the duplicate from keepalived.conf on all directors first")
	case a.Prefix != first.Prefix || a.on != first.on:
		v.differ(a.at, "the address is listed twice, with another interface or prefix length: only %s counts", first.at.near(a.at))
	default:
		v.note(a.at, "omitted: the address is listed twice")
	}
}

// addressOptions records the interface and label of an advertised address.
func (v *instance) addressOptions(a address) {
	if a.on == "" && a.label == "" {
		return
	}
	if v.AddressOptions == nil {
		v.AddressOptions = map[netip.Prefix]spec.AddressOptions{}
	}
	v.AddressOptions[a.Prefix] = spec.AddressOptions{Interface: a.on, Label: a.label}
}

func (v *instance) completeVersion(g *globals) {
	if v.Family() == spec.IPv6 {
		if v.Version == spec.VRRPv2 {
			v.differ(v.at, "IPv6 needs version 3, and keepalived sends version 2 here: change keepalived.conf on all directors first")
		}
		v.Version = spec.VRRPv3
	}

	v.Version = cmp.Or(v.Version, g.version)
	if v.Version != spec.VRRPv3 || v.Family() != spec.IPv4 {
		v.ChecksumCompatibility = spec.ChecksumRFC9568 // the default, because only one checksum variant applies
		return
	}
	v.ChecksumCompatibility = cmp.Or(v.ChecksumCompatibility, g.checksum)
}

// completeInterval rounds the advertisement interval to what an advert of the version can carry.
func (v *instance) completeInterval() {
	step := 10 * time.Millisecond
	steps := time.Duration(4095)
	if v.Version == spec.VRRPv2 {
		step, steps = time.Second, 255
	}
	if d := spec.Duration(min(max(v.AdvertisementInterval.Std().Round(step), step), steps*step)); d != v.AdvertisementInterval {
		v.AdvertisementInterval = d
		v.note(v.at.find("advert_int"), "keepalived rounds it to %s for version %d", short(d), v.Version)
	}
}

func (v *instance) completePriority() {
	switch {
	case v.owner:
		v.Priority = spec.OwnerPriority - 1
		v.todo(v.at, "its priority is 254: 255 is for a host that owns the addresses, even while it is not active")
	case v.Priority == 0:
		v.Priority = spec.DefaultPriority
	}
}

// completeAccept decides whether packets to the VIPs are accepted. An address owner always accepts them.
func (v *instance) completeAccept(strict bool) {
	acceptApplies := v.accept != nil && v.Version != spec.VRRPv2

	switch {
	case v.owner && !v.Accepts():
		v.AcceptMode = new(true)
		v.note(v.accept, "it has no effect at priority 255")
	case v.owner:
	case !v.Accepts() && v.Version == spec.VRRPv2:
		v.AcceptMode = new(true)
		v.differ(v.at, "no_accept requires version 3: packets to the addresses are accepted")
	case strict && !acceptApplies:
		v.todo(v.at, "vrrp_strict made keepalived drop packets to its addresses, including ping: an agent accepts them")
	}
}

// startsActive reports whether keepalived's initial state is MASTER, which disables nopreempt and preempt_delay.
func (v *instance) startsActive(strict bool) bool {
	if strict || v.state == "" {
		return v.owner
	}
	if v.state != "MASTER" {
		return false
	}
	return v.owner || !v.usesAH(strict)
}

func (v *instance) usesAH(strict bool) bool {
	return v.authType == "AH" && v.password != nil && !strict && v.Version == spec.VRRPv2
}

func (v *instance) completePreemption(strict bool) {
	active := v.startsActive(strict)
	v.Preempt = v.noPreempt == nil || active || v.owner
	if v.Preempt && v.noPreempt != nil {
		v.note(v.noPreempt, "keepalived ignores it with state MASTER or priority 255: to enable it, set preempt = false")
	}

	switch {
	case v.PreemptDelay == 0:
		return
	case active || strict:
		v.note(v.preemptDelay, "keepalived ignores it with state MASTER or in strict mode: to enable it, set preempt_delay = %q", short(v.PreemptDelay))
	case !v.Preempt:
		v.note(v.preemptDelay, "it has no effect with nopreempt")
	default:
		return
	}
	v.PreemptDelay = 0
}

// completePassword puts the password into AuthPass as keepalived sends it.
func (v *instance) completePassword(strict bool) {
	s := v.password
	if v.usesAH(strict) {
		v.differ(v.at, "auth_type AH is not supported, and offers no protection: remove it from keepalived.conf on all directors first")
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
		v.note(s, "keepalived sends only the first %d bytes: use those", spec.MaxAuthPass)
		password = password[:spec.MaxAuthPass]
	}
	v.AuthPass = spec.Secret(password)
	v.AuthPassVersion = 1
}

func (v *instance) completeUnicast() {
	if len(v.peers) == 0 {
		if v.peerAt != nil {
			v.note(v.peerAt, "there are no peers, so adverts go to the multicast group")
		}
		for _, s := range v.unicast {
			if s.words[0] == "unicast_ttl" {
				v.note(s, "it has no effect without unicast peers: adverts go to the multicast group")
			} else {
				v.idle(s, "multicast adverts come from the interface's primary address, which only breaks ties in priority")
			}
		}
		if v.needsPeers != nil {
			v.differ(v.needsPeers, "keepalived stays in fault because there are no peers; an agent uses multicast and can become active")
		}
		v.UnicastSource = netip.Addr{}
		v.UnicastTTL = spec.DefaultTTL
		return
	}

	seen := setOf(v.UnicastPeers)
	for _, peer := range v.peers {
		if peer != v.UnicastSource && seen.add(peer) {
			v.UnicastPeers = append(v.UnicastPeers, peer)
		}
	}
}
