package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// routing is a set of routes and rules.
type routing struct {
	routes []spec.VirtualRoute
	rules  []spec.VirtualRule
}

// addRouting adds the missing routes and rules of an active client, and reports those that another program has removed or
// changed. After a failure, the next poll tries again.
func (a *addressReconciler) addRouting(c client, state *applied, w *desired) {
	var restored routing
	var err error

	state.confirmed.routes, restored.routes, err = ensureEach(w.routes, state.confirmed.routes, a.routes.EnsureRoute)
	c.attempted(addRoutes, err)
	state.confirmed.rules, restored.rules, err = ensureEach(w.rules, state.confirmed.rules, a.rules.EnsureRule)
	c.attempted(addRules, err)

	if len(restored.routes)+len(restored.rules) > 0 && !a.removedSome {
		c.restoredRouting(restored)
	}
}

// ensureEach returns the items that are in the kernel now, and those of them that were there before but had to be written again.
func ensureEach[T comparable](wanted, before []T, ensure func(T) (bool, error)) (present, restored []T, errs error) {
	for _, item := range wanted {
		written, err := ensure(item)
		if err != nil {
			errs = errors.Join(errs, err)
			continue
		}

		present = append(present, item)
		if written && slices.Contains(before, item) {
			restored = append(restored, item)
		}
	}
	return present, restored, errs
}

func (r *virtualRouter) restoredRouting(restored routing) {
	var routes, rules []string
	for _, route := range restored.routes {
		routes = append(routes, describeRoute(route))
	}
	for _, rule := range restored.rules {
		rules = append(rules, describeRule(rule))
	}

	r.reportRestored("virtual_routes", routes)
	r.reportRestored("virtual_rules", rules)
}

// reportRestored logs one line for all items of an attribute, because a restart of the network removes them together.
func (r *virtualRouter) reportRestored(field string, items []string) {
	if len(items) == 0 {
		return
	}

	var events []spec.Event
	for _, item := range items {
		events = append(events, spec.KindVRRPInstance.Named(r.name()).RestoredEvent(field, item))
	}
	r.publish(events...)
	r.log().Warn("restored missing virtual routes or rules", "field", field, "want", spec.FirstFew(items))
}

// describeRoute includes everything by which the kernel tells two routes apart.
func describeRoute(r spec.VirtualRoute) string {
	return r.Describe() + option("table", r.Table) + option("metric", r.Metric)
}

// describeRule uses the keywords of ip rule.
func describeRule(r spec.VirtualRule) string {
	return string(r.Family) + option("priority", r.Priority) + option("from", r.From) + option("to", r.To) +
		option("fwmark", r.FirewallMark) + option("iif", r.InputInterface) + option("oif", r.OutputInterface) + option("table", r.Table)
}

func option[T int | string | netip.Prefix](keyword string, value T) string {
	var unset T
	if value == unset {
		return ""
	}
	return fmt.Sprintf(" %s %v", keyword, value)
}
