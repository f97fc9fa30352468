package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director is a row of the page's list of directors.
type director struct {
	Name     string `json:"name"`
	Sign     string `json:"sign"`
	State    string `json:"state"`
	Version  string `json:"version,omitempty"`
	Endpoint string `json:"endpoint,omitempty"`
}

func directors(c spec.Cluster, found overview.Problems) []director {
	var all []director
	for _, d := range c.Directors {
		is := director{Name: d.Name, Endpoint: d.Endpoint, Sign: signBad, State: "cannot be reached"}
		if d.Status != nil {
			is.Version = d.Status.Version
			is.Sign, is.State = signOK, found.StateOf(d.Name)
			if !found.Of(d.Name).IsWell() {
				is.Sign = signWarn
			}
		}
		all = append(all, is)
	}
	return all
}

// address is a row of the page's list of virtual addresses: those of a VRRP instance, or an anycast address on a director.
type address struct {
	Name      string   `json:"name"`
	Addresses []string `json:"addresses"`
	Sign      string   `json:"sign"`
	// Holder is the active director, or several, or the one that an anycast address is in this state on.
	Holder string    `json:"holder,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	Why    string    `json:"why,omitempty"`
	// Others describes the instance's state on the other directors.
	Others []string `json:"others"`
	// Details is nil for an anycast address.
	Details *details `json:"details,omitzero"`
}

// addresses lists the featured VRRP instances, then the other ones, and then the anycast addresses.
func addresses(c spec.Cluster, hasNextStep bool) []address {
	vips := overview.VIPs(c)
	featured := overview.Featured(vips)

	all := []address{}
	listed := map[string]bool{}
	for i, v := range slices.Concat(featured, vips) {
		if listed[v.Name] {
			continue
		}
		listed[v.Name] = true

		a := instanceAddress(c, v, hasNextStep)
		a.Details.Featured = i < len(featured)
		all = append(all, a)
	}
	return append(all, anycastAddresses(c)...)
}

// instanceAddress summarizes a VRRP instance on all reachable directors.
func instanceAddress(c spec.Cluster, vip overview.VIP, hasNextStep bool) address {
	name := vip.Name
	a := address{Name: name, Addresses: spec.Strings(vip.Addresses), Details: detailsOf(vip, hasNextStep)}

	var active []string
	for _, d := range c.Reachable() {
		v, has := d.Status.VRRPInstances[name]
		if !has {
			continue
		}

		if v.State != spec.InstanceActive {
			a.Others = append(a.Others, other(d.Name, v))
			continue
		}
		active = append(active, d.Name)
		if v.Since.After(a.Since) {
			a.Since = v.Since
		}
	}

	a.Holder = strings.Join(active, " and ")
	a.Sign = signOK
	switch resigning := c.Resigning(name); {
	case len(active) == 0 && resigning != "":
		a.Holder, a.Why = resigning, "it waits for its successor"
	case len(active) == 0:
		a.Sign, a.Why = signBad, "no reachable director is active"
	case len(active) == 1:
		a.Why = why(c, name, active[0])
	default:
		a.Sign, a.Why = signBad, "split brain"
	}

	a.showVerdict(vip.Verdict)
	return a
}

// showVerdict replaces a good sign if the holder does not serve. The headline reports a lack of redundancy, which is
// no fault of the holder.
func (a *address) showVerdict(v spec.ServiceVerdict) {
	switch {
	case a.Sign != signOK:
	case v.Served.Verdict == spec.VerdictNo:
		a.Sign, a.Why = signBad, "not served"
	case v.Served.Verdict == spec.VerdictUnknown:
		a.Sign, a.Why = signWarn, "not known to be served"
	}
}

// other describes an instance's state on a director that does not hold its VIPs.
func other(director string, v spec.VRRPInstanceStatus) string {
	text := fmt.Sprintf("%s: %s, priority %d", director, v.Label(), v.EffectivePriority)

	// The reason for a fault is among the problems.
	if v.Reason != "" && !v.IsTrouble() {
		text += ", " + v.Reason
	}
	return text
}

// why explains why an instance is active on a director, and not on another one.
func why(c spec.Cluster, instance, holder string) string {
	var own, best int
	var rival string
	for _, d := range c.Reachable() {
		v, has := d.Status.VRRPInstances[instance]
		switch {
		case !has:
		case d.Name == holder:
			own = v.EffectivePriority
		case v.Failover:
			return d.Name + " was failed over manually"
		case v.IsStandby():
			return d.Name + " is standby"
		case failure(v) != "":
			return fmt.Sprintf("%s failed (%s)", d.Name, failure(v))
		case v.State == spec.InstanceFault:
			return d.Name + " is in the fault state"
		case v.EffectivePriority > best:
			best, rival = v.EffectivePriority, d.Name
		}
	}

	for _, d := range c.Directors {
		if d.Status == nil {
			return d.Name + " cannot be reached"
		}
	}

	switch {
	case rival == "":
		return "it is the only candidate"
	case own > best:
		return fmt.Sprintf("its priority, %d, is the highest", own)
	case own < best:
		return fmt.Sprintf("it was already active, and %s does not preempt it", rival)
	}
	return "it was active first"
}

// failure returns what has failed on a director, or "". The problems have the evidence.
func failure(v spec.VRRPInstanceStatus) string {
	for _, tracker := range v.Trackers {
		// An inverse tracker fails while all is well.
		if tracker.Result == spec.TrackerFailing && !tracker.Inverse {
			return tracker.Label() + " is failing"
		}
	}
	return ""
}
