package check

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Warnings reports the health checks of a virtual server that cannot run, and certificates that are about to make them
// fail. There is one warning per cause, however many servers it affects.
func (c *Checker) Warnings(virtualServer string) spec.Warnings {
	c.mu.Lock()
	defer c.mu.Unlock()

	var blocked, expiring, inconclusive, unwritable, starters []*target
	var client *x509.Certificate
	for _, t := range c.servers[virtualServer] {
		if t.want != nil {
			client = firstToExpire(client, t.want.clientCertificate)
		}
		if t.run == nil {
			continue // its last result is stale
		}

		if t.last.Local {
			blocked = append(blocked, t)
		}
		if t.healthKept {
			inconclusive = append(inconclusive, t)
		}
		if t.last.WriteBlock != nil {
			unwritable = append(unwritable, t)
		}
		if t.last.Killed.Again {
			starters = append(starters, t)
		}
		if t.last.Expiry != nil {
			expiring = append(expiring, t)
		}
	}

	all := slices.Concat(
		localErrorWarning(blocked),
		inconclusiveWarning(inconclusive),
		writeBlockWarning(unwritable),
		killedDaemonWarning(starters),
		serverCertificateWarning(expiring),
		clientCertificateWarning("the health check", client, time.Now()),
	)
	return all.About(spec.KindVirtualServer.Named(virtualServer))
}

// ScriptWarnings reports the check scripts whose result does not show a problem that they have found, or whose client
// certificate expires.
func (c *Checker) ScriptWarnings() (all spec.Warnings) {
	c.mu.Lock()
	defer c.mu.Unlock()

	certificates := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(c.scripts)) {
		var warnings spec.Warnings
		switch t := c.scripts[name]; {
		case t.run == nil: // its last result is stale
		case t.awaitsReload():
		case t.healthKept:
			warnings = inconclusiveWarning([]*target{t})
		case t.last.WriteBlock != nil:
			warnings = writeBlockWarning([]*target{t})
		case t.last.Killed.Again:
			warnings = killedDaemonWarning([]*target{t})
		}

		warnings = append(warnings, slowRestartWarnings(c.scripts[name])...)
		warnings = append(warnings, dcsWarnings(c.scripts[name])...)
		warnings = append(warnings, scriptCertificateWarnings(c.scripts[name], certificates)...)
		all = append(all, warnings.About(spec.Subject{Name: name})...)
	}
	return all
}

func inconclusiveWarning(kept []*target) spec.Warnings {
	if len(kept) == 0 {
		return nil
	}
	first := slices.MinFunc(kept, compareTargets)

	fix := "correct the check's login, or its account on the server"
	if _, unit := first.run.round.watched(); unit != "" {
		fix = "check that systemd and D-Bus respond"
	}
	if errors.Is(first.last.Inconclusive.Reason, probe.ErrNoPatroni) {
		fix = "start Patroni, or correct the check's patroni settings"
	}
	if first.full() {
		fix = "raise the server's connection limit, or reduce the clients' pools"
	}
	if first.last.Inconclusive.TimedOut {
		fix = "reduce the database's load, or promote a replica if it hangs"
	}

	message := fmt.Sprintf("%s is inconclusive (%v), so its last result stands", nameChecks(first, len(kept)), first.last.Err)
	if first.hidesPromotions() {
		message += "; another database rejects the login too, so the VIP would not follow its promotion"
	}
	return spec.Warnings{{Code: spec.WarningCheckInconclusive, Fix: fix, Message: message}}
}

func writeBlockWarning(blocked []*target) spec.Warnings {
	if len(blocked) == 0 {
		return nil
	}
	first := slices.MinFunc(blocked, compareTargets)
	return spec.Warnings{{
		Code: spec.WarningPrimaryCannotWrite, Fix: "repair the database, which keeps its clients because it still serves reads",
		Message: fmt.Sprintf("%s finds a primary that cannot commit writes: %s", nameChecks(first, len(blocked)), spec.OneLine(*first.last.WriteBlock)),
	}}
}

// nameChecks names a check script, or the health check of the first of n servers.
func nameChecks(first *target, n int) string {
	if first.id.isScript() {
		return fmt.Sprintf("check script %q", first.id.script)
	}
	return "the health check of " + nameServers(first, n)
}

func localErrorWarning(blocked []*target) spec.Warnings {
	if len(blocked) == 0 {
		return nil
	}

	first := slices.MinFunc(blocked, compareTargets)
	effect := "the last known health applies"
	if first.fenced {
		effect = "a fenced server counts as failing"
	}

	return spec.Warnings{{
		Code:    spec.WarningCheckCannotRun,
		Message: fmt.Sprintf("the director cannot check %s (%v), so %s", nameServers(first, len(blocked)), first.last.Err, effect),
		Fix:     "free ports, file descriptors, memory or processes on the director, or raise their limits",
	}}
}

// scriptCertificateWarnings omits a client certificate that is in seen, and adds it there. Scripts often share one.
func scriptCertificateWarnings(t *target, seen map[string]bool) (all spec.Warnings) {
	hasCertificate := t.want != nil && t.want.clientCertificate != nil
	if hasCertificate && !seen[string(t.want.clientCertificate.Raw)] {
		seen[string(t.want.clientCertificate.Raw)] = true
		all = clientCertificateWarning(nameChecks(t, 1), t.want.clientCertificate, time.Now())
	}

	if t.run != nil && t.last.Expiry != nil {
		all = append(all, serverCertificateWarning([]*target{t})...)
	}
	return all
}

func serverCertificateWarning(expiring []*target) spec.Warnings {
	if len(expiring) == 0 {
		return nil
	}

	first := slices.MinFunc(expiring, func(a, b *target) int {
		return cmp.Or(a.last.Expiry.RejectedFrom().Compare(b.last.Expiry.RejectedFrom()), a.id.compare(b.id))
	})
	e := first.last.Expiry

	w := spec.Warning{
		Code: spec.WarningServerCertificateExpires, Fix: "renew the certificate",
		Message: fmt.Sprintf("certificate expiry fails %s, starting at %s",
			nameChecks(first, len(expiring)), timestamp(e.RejectedFrom())),
	}
	if e.CA != "" {
		w.Fix = fmt.Sprintf("renew the CA %q, and update it in ca_cert_pem or in the server's chain", e.CA)
	}
	if e.MinValidity > 0 {
		w.Message += fmt.Sprintf(" (the certificate is valid until %s, and min_validity is %s)", timestamp(e.NotAfter), e.MinValidity)
		w.Fix += ", or lower min_validity"
	}
	return spec.Warnings{w}
}

func clientCertificateWarning(check string, c *x509.Certificate, now time.Time) spec.Warnings {
	if c == nil || spec.EndsSoon(c.NotBefore, c.NotAfter, now) == "" {
		return nil
	}
	return spec.Warnings{{
		Code: spec.WarningCheckCertificateExpires, Fix: "renew it and apply the new client_cert_pem",
		Message: fmt.Sprintf("the client certificate %q of %s is valid only until %s, after which servers that require it fail the check",
			c.Subject, check, timestamp(c.NotAfter)),
	}}
}

// nameServers names the first of n servers and counts the rest.
func nameServers(first *target, n int) string {
	if n == 1 {
		return first.id.server.Address.String()
	}
	return fmt.Sprintf("%s and %d more", first.id.server.Address, n-1)
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func killedDaemonWarning(starters []*target) spec.Warnings {
	if len(starters) == 0 {
		return nil
	}
	first := slices.MinFunc(starters, compareTargets)
	return spec.Warnings{{
		Code: spec.WarningCheckStartsProcess,
		Message: fmt.Sprintf("%s starts %s, which the agent kills when the script exits",
			nameChecks(first, len(starters)), spec.OneLine(strings.Join(first.last.Killed.Names, ", "))),
		Fix: "run a daemon as a systemd service with Restart=always, or make the script wait for the process",
	}}
}
