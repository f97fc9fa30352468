package ipvssettings

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the sysctls that recommended virtual servers derive. Nobody has asked for them, so one that the host cannot provide
// is left out, fails no pass and is never drift.

// defaultConnReuseMode is the kernel's. Any other value is an operator's decision.
const defaultConnReuseMode = 1

// DerivedSysctls returns the result of the last pass. The caller must not modify it.
func (r *Reconciler) DerivedSysctls() []spec.DerivedSysctl {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.derivedSysctls
}

func (r *Reconciler) setDerivedSysctls(all []spec.DerivedSysctl, derived numbers, o originals) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.derivedSysctls = all
	r.derivesExpiry = derived[sysctlExpireNodestConn] > o[sysctlExpireNodestConn].Value
}

// ExpiresTemplates reports whether persistent clients leave a server with weight 0.
func (r *Reconciler) ExpiresTemplates() bool { return r.isOn(sysctlExpireQuiescentTemplate) }

func (s settings) isDerived(f field) bool {
	_, isDerived := s.derivedNumbers[f]
	return isDerived || s.tunesDerivedSync(f)
}

// deriveSysctls returns the IPVS sysctls to set beside the configured ones, and the account of them for the status.
//
// Beside another program's services, it also removes from restorable what that program may have set since.
func (r *Reconciler) deriveSysctls(ctx context.Context, survey recommended.Survey, configured, restorable, actual numbers,
) (numbers, []spec.DerivedSysctl) {
	derived := numbers{}
	var explained []spec.DerivedSysctl

	willBeOn := func(f field) bool {
		for _, n := range []numbers{configured, derived, restorable} {
			if value, isSet := n[f]; isSet {
				return value != 0
			}
		}
		return actual[f] != 0
	}

	// expire_nodest_conn comes before conn_reuse_mode, which depends on it.
	for _, s := range survey.IPVSSysctls() {
		f := sysctls()[slices.IndexFunc(sysctls(), func(f field) bool { return f.key() == s.Name })]
		if _, isConfigured := configured[f]; isConfigured {
			continue
		}

		current, present := actual[f]
		original, hasChanged := restorable[f]
		if !hasChanged {
			original = current
		}
		isForFence := f == sysctlExpireNodestConn && survey.Fences()

		if f == sysctlConnReuseMode {
			// kube-proxy may have chosen a mode since.
			if current != s.Value && r.MayShareIPVS() {
				delete(restorable, f)
			}

			// That sysctl already takes a reused port off a server with weight 0.
			if willBeOn(sysctlExpireNodestConn) {
				continue
			}
			if willBeOn(sysctlConntrack) {
				s.LeftOut = "conntrack is on, so every reused port would wait a second"
			}
		}

		switch {
		case s.LeftOut != "":
			s.Momentary = f == sysctlExpireNodestConn && present && !r.MayShareIPVS() && r.writeSysctl(f, current) == nil
		case !present:
			s.LeftOut = "the agent cannot read it"
		case !isForFence && r.MayShareIPVS():
			// kube-proxy sets the same values, but only when it starts.
			restores := hasChanged && current == s.Value && r.SharesIPVS(ctx) && !r.HasKubeProxy()
			if !restores {
				delete(restorable, f)
			}
			if restores || current != s.Value {
				s.LeftOut = "another program has IPVS services"
			}
		case f == sysctlConnReuseMode && original != defaultConnReuseMode && original != s.Value:
			s.LeftOut = fmt.Sprintf("the host has set it to %d", original)
		case current != s.Value && r.writeSysctl(f, current) != nil:
			s.LeftOut = "the agent cannot write it"
		default:
			derived[f] = s.Value
		}
		explained = append(explained, s)
	}
	return derived, explained
}

// isOfInterface reports whether a field is the kernel's name of an interface's sysctl.
func (f field) isOfInterface() bool {
	return strings.HasPrefix(string(f), "net.ipv4.conf.") || strings.HasPrefix(string(f), "net.ipv6.conf.")
}

// convergeInterfaces sets the sysctls of interfaces, restores those that are no longer needed, and returns the account of them.
func (r *Reconciler) convergeInterfaces(needed needs, o originals) (explained []spec.DerivedSysctl) {
	isNeeded := map[field]bool{}
	for _, s := range needed.interfaces {
		isNeeded[field(s.Name)] = true

		err := r.setOnInterface(s, o)
		if absent(err) {
			continue // the interface comes later
		}
		if err != nil {
			s.LeftOut = err.Error()
		}
		explained = append(explained, s)
	}

	// A route may be missing only for the moment, and a service that is no longer recommended still has its clients.
	// Forwarding on a bypassed interface only lets clients reach the servers directly.
	isObsolete := map[field]bool{}
	for _, iface := range needed.bypassed {
		isObsolete[field(recommended.ForwardingSysctl(spec.IPv4, iface))] = true
		isObsolete[field(recommended.ForwardingSysctl(spec.IPv6, iface))] = true
	}

	for f, original := range o {
		mayBeInUse := isNeeded[f] || needed.translates && !isObsolete[f]
		if f.isOfInterface() && !mayBeInUse {
			if err := r.restoreOnInterface(original); err != nil {
				r.Log.Warn("cannot restore a sysctl; retrying", "name", original.Field, "error", err)
			}
		}
	}
	return explained
}

func (r *Reconciler) setOnInterface(s spec.DerivedSysctl, o originals) error {
	current, err := r.Machine.Sysctl(s.Name)
	if err != nil || current == s.Value {
		return err
	}

	r.Log.Debug("write to the kernel", "command", fmt.Sprintf("sysctl -w %s=%d", s.Name, s.Value))
	if err := r.Machine.SetSysctl(s.Name, s.Value); err != nil {
		return err
	}

	// Without the record, the value only lasts until the next reboot. A full disk must not stop the forwarding.
	f := field(s.Name)
	if err := o.record(r.Ledger, r.Identity, numbers{f: current}, numbers{f: s.Value}, false); err != nil {
		r.Log.Warn("cannot record the original value of a sysctl", "name", s.Name, "error", err)
	}
	return nil
}

func (r *Reconciler) restoreOnInterface(original Original) error {
	// ip_forward has been turned on since, for all interfaces.
	isOverwritten := strings.HasSuffix(original.Field, ".forwarding") && r.isOn(sysctlIPForward)

	if !isOverwritten {
		if err := r.Machine.SetSysctl(original.Field, original.Value); err != nil && !absent(err) {
			return err
		}
	}
	return r.Ledger.Forget(original)
}
