package discovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// recordWait is how long a client repeats a write whose source is empty, because the same apply may be filling it.
const recordWait = 10 * time.Second

// Write is a PUT of a rule, together with a lookup. It stores the rule and its servers in one transaction, so it is verified
// and rolled back like a group that lists them.
type Write struct {
	service string
	rule    *spec.Discovery
	found   listing
}

// NewWrite makes the lookup of a valid rule.
func (s Sources) NewWrite(ctx context.Context, service string, rule *spec.Discovery) Write {
	return Write{service, rule, s.lookup(ctx, rule)}
}

// Changes returns what the write stores. With verify, it returns a *spec.Regression if the rule finds nothing to replace the
// present servers with.
func (w Write) Changes(d spec.Desired, verify bool) ([]spec.Change, error) {
	found := w.found.admitted(d, w.service, w.rule)
	previous := d.Groups[w.service].Discovery
	sameSource := w.rule.SameSource(previous)

	// An edit of other settings must not act on a lookup that happens to be partial, nor fail during a DNS outage.
	next := found.servers
	if sameSource || found.err != nil {
		next = w.present(d, previous)
		maps.Copy(next, found.servers)
	}
	toleratesOutage := sameSource && len(next) > 0

	if verify && !toleratesOutage && w.showsMistake(d, found.err) {
		return nil, w.regression(found.err)
	}
	return put(d, w.service, w.rule, next), nil
}

// showsMistake reports whether the result of the lookup counts against the rule.
func (w Write) showsMistake(d spec.Desired, lookupErr error) bool {
	if lookupErr == nil {
		return false
	}

	// A new pool may be empty, and its resolver may not be up yet.
	hasServers := len(d.RealServers[w.service]) > 0 || len(d.Stages[w.service].Servers) > 0
	return hasServers || errors.Is(lookupErr, errAllRejected)
}

func (w Write) regression(lookupErr error) *spec.Regression {
	regression := &spec.Regression{
		Reason: fmt.Sprintf("virtual server %q cannot get its real servers from %s: %v", w.service, w.rule.Source(), lookupErr),
	}
	if errors.Is(lookupErr, errEmpty) || errors.Is(lookupErr, errNoSuchName) {
		regression.RetryFor = recordWait
	}
	return regression
}

// present returns the stored servers that the rule admits, with its weight.
func (w Write) present(d spec.Desired, previous *spec.Discovery) servers {
	kept := listing{servers: d.RealServers[w.service]}.admitted(d, w.service, w.rule).servers
	if previous != nil {
		for address, server := range kept {
			server.Weight = min(w.rule.Weight, scale(server.Weight, previous.Weight, w.rule.Weight))
			kept[address] = server
		}
	}
	return kept
}

// Warnings returns the problems of the lookup.
func (w Write) Warnings(d spec.Desired) spec.Warnings {
	found := w.found.admitted(d, w.service, w.rule)
	warnings := found.rejections(w.rule)
	if found.err != nil {
		warnings = append(warnings, lookupFailure(w.rule, found.err, len(d.RealServers[w.service]), 0))
	}
	return warnings.About(spec.KindVirtualServer.Named(w.service))
}

// put returns the changes that give a group exactly these servers.
func put(d spec.Desired, service string, rule *spec.Discovery, all servers) []spec.Change {
	group := spec.RealServerGroup{Discovery: rule, Servers: make(map[string]spec.RealServer, len(all))}
	for address, server := range all {
		group.Servers[address.String()] = server
	}
	return d.PutGroup(service, group, time.Now())
}

// lookupFailure returns the warning about a stale list. An age of 0 is unknown.
func lookupFailure(rule *spec.Discovery, err error, kept int, age time.Duration) spec.Warning {
	effect := "the list of real servers is stale"
	if kept == 0 {
		effect = "no real servers are found"
	} else if age > 0 {
		effect += fmt.Sprintf(" (%s old)", age.Round(time.Second))
	}
	return spec.Warning{Code: spec.WarningDiscoveryStale, Message: fmt.Sprintf("%s: %s: %v", effect, rule.Source(), err)}
}
