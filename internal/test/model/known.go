package model

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// situation is the running step, with everything that Terraform has printed in it.
type situation struct {
	step       edit.Step
	transition edit.Transition
	output     string
	// foreignPlan is set once a reader has left a plan on the directors.
	foreignPlan bool
}

// splits reports whether a fault of the step makes two directors active.
func (s situation) splits() bool {
	partitioned := slices.ContainsFunc(s.step.Faults, func(f edit.Fault) bool { return s.transition.Effect(f.Kind) == edit.Partition })
	return partitioned || s.step.Has(edit.Freeze) || s.blocksBothChannels()
}

// blocksBothChannels reports whether the step blocks adverts, and also what would stand in for them.
func (s situation) blocksBothChannels() bool {
	return s.step.Has(edit.Mute, edit.Deaf) && s.step.Has(secondChannelFaults...)
}

// failsDuringSeparation reports whether a loss stems from a fault in the middle of a change of the protocol.
func (s situation) failsDuringSeparation(detail string) bool {
	if !s.transition.SeparatesPeers() {
		return false
	}

	// In a split brain, the two holders change a VIP milliseconds apart.
	if s.splits() && briefRefusal.MatchString(detail) {
		return true
	}

	// If the active director fails, the held backups take over only once the provider has noticed it.
	return s.step.Has(edit.Freeze, edit.Crash, edit.Shutdown, edit.Wipe, edit.Partition, edit.Unplug) && abandoned.MatchString(detail)
}

// missesSeparation reports whether a director has missed a change of the protocol that the second channel cannot bridge,
// because an API is down or the directors have different VIPs. The apply warns of the skipped director.
func (s situation) missesSeparation(detail string) bool {
	unbridged := s.step.Has(edit.APIDown) || strings.Contains(detail, "has no service")

	// If that director boots alone and takes the VIP, its own update costs a second election.
	electsTwice := s.restartsSeveral() && abandoned.MatchString(detail)

	if !separated.MatchString(s.output) {
		return false
	}
	return unbridged || electsTwice
}

// restartsSeveral reports whether several directors go down, so that one which has missed the apply may boot alone.
func (s situation) restartsSeveral() bool {
	restarts := slices.DeleteFunc(slices.Clone(s.step.Faults), func(f edit.Fault) bool { return f.Kind != edit.Crash && f.Kind != edit.Shutdown })
	return slices.ContainsFunc(restarts, func(f edit.Fault) bool { return f.Target != restarts[0].Target })
}

// knownFailure is a violation that the product cannot avoid yet. It is counted, and fails no run.
type knownFailure struct {
	// missing names the mechanism that would prevent it.
	missing string
	rules   []string
	applies func(s situation, detail string) bool
	// example is a sequence that shows it. A test fails when it no longer does.
	example string
}

// abandoned matches what a client gets while no director has the VIP.
var abandoned = regexp.MustCompile(`does not accept|no running director`)

// briefRefusal matches the loss of one or two requests to a VIP whose service is not in the table yet.
var briefRefusal = regexp.MustCompile(`^\w+: [12] failed .* has no service`)

// separated matches the warnings about a change that a skipped director's adverts no longer fit.
var separated = regexp.MustCompile(`Two Directors May Be Active|VRRP Instance \S+ (Is|Can Take It) Down for`)

// mistakenPlan matches a rejected write, the moment between the two writes of a new VIP, or the drain of a spare server
// whose replacement was rejected.
var mistakenPlan = regexp.MustCompile(`^\w+: (Unable to Update [AV]|Unable to .* The director rejected this change|[12] failed .* has (no service|removed))`)

// trafficRules are the rules that directors with different VRRP instances can violate.
var trafficRules = []string{ruleOneHolder, ruleServed, rulePortReuse, ruleSurvival}

var knownFailures = slices.Concat(knownWithLiterals, knownWithSources)

var knownWithLiterals = []knownFailure{
	{
		// With dr and tunnel, IPVS sends a reused port to its previous server for two minutes, even to a dead or deleted one.
		missing: "conn_reuse_mode = 2 with recommended = false",
		rules:   []string{rulePortReuse},
		applies: func(s situation, _ string) bool {
			const mode = "ipvs_settings.all.sysctls.conn_reuse_mode"
			lacksMode := func(c edit.Config) bool { return c.HasPlainService() && !c.Sets(mode) }
			return lacksMode(s.transition.Prepared) || lacksMode(s.transition.Edited)
		},
		example: "single/servers/10: virtual_server.recommended=false; ipvs_settings.sysctls.expire_nodest_conn=false; +delete-server:1,2.1s,5s",
	},
	{
		// halfway.go has the other cases.
		missing: atomicPeerChange,
		rules:   trafficRules,
		applies: func(s situation, detail string) bool {
			return s.failsDuringSeparation(detail) || s.missesSeparation(detail)
		},
		example: "pair/group/10: vrrp_instance.virtual_router_id=62 +api-down:1,0s,40s",
	},
	{
		// A move ends after all stages of the new instance's update, and a key rotation has several. Both holders serve meanwhile.
		missing: "a VIP move that ends between the stages of a key rotation",
		rules:   []string{ruleOneHolder},
		applies: func(s situation, _ string) bool { return s.transition.MovesVIP() && s.transition.ChangesAuth() },
		example: "pair/group/1: merge-instances vrrp_instance.auth_hmac.active_key=2",
	},
	{
		// A saved plan gives an erased director the new instance, but no service. It wins the election, and only then yields.
		missing: "a new instance that stays backup on a director without its services",
		rules:   []string{ruleServed, rulePortReuse},
		applies: func(s situation, detail string) bool {
			return s.transition.MovesVIP() && s.step.Has(edit.Wipe) && briefRefusal.MatchString(detail)
		},
		example: "pair/servers/1: split-instance @saved +wipe:2,2.112s,1.655s",
	},
	{
		// A new name together with a new address or ID is a destroy and a create, and a create has no form to regress from.
		// So are new resources for the real servers of a mistyped service. The plan warns that the old one loses them.
		missing: "a rollback of a replacement that does not serve",
		rules:   []string{ruleMistakes, ruleServed, rulePortReuse, ruleSurvival},
		applies: func(s situation, _ string) bool {
			mistyped := strings.Contains(s.output, "the Last Server of") && strings.Contains(s.output, "does not exist on this director")
			return s.transition.Class != edit.Right && (mistyped || strings.Contains(s.output, "The name changes together with"))
		},
		example: "single/group/1: real_server_group.virtual_server=lvs_virtual_server.web.name closed-port",
	},
	{
		// Only the other directors remember a missed delete, so it is lost with their disks.
		missing: "a comparison that finds destroyed objects without a record",
		rules:   []string{ruleConvergence},
		applies: func(s situation, _ string) bool {
			return s.step.Has(edit.Wipe) && strings.Contains(s.output, "the object stays until the next apply")
		},
		example: "pair/servers/1: remove-service @saved +crash:1,5s,40s +wipe:2,30s,4s",
	},
	{
		// Directors hash a connection that is not synced yet to another server if the pool has just changed.
		missing: "a planned handover for anycast addresses",
		rules:   []string{ruleSurvival},
		applies: func(s situation, detail string) bool {
			return s.transition.Prepared.Sets("anycast_address") && len(s.step.Faults) > 0 && strings.Contains(detail, ": 1 failed") &&
				strings.Contains(detail, "the first was young")
		},
		example: "anycast/group/10: ipvs_settings.connection_sync.port=8849; +drain:1,1.1s,5s +shutdown:1,1.2s,1s +shutdown:2,1.2s,1s",
	},
	{
		// Without plan_id, a director cannot distinguish a saved plan from another one that is only half made, and follows the
		// more careful of them. That may keep a server which the plan destroys, with a warning.
		missing: "a plan ID in the apply of a saved plan that sets no plan_id",
		rules:   []string{ruleRightEdits, ruleServed, ruleSurvival, ruleConvergence},
		applies: func(s situation, detail string) bool {
			admitted := strings.Contains(s.output, "Terraform does not report which")
			unidentified := s.step.Event == edit.Saved && s.step.Pipeline != edit.PlanID
			return unidentified && s.foreignPlan && (admitted || mistakenPlan.MatchString(detail))
		},
		example: "single/group/10: new-port @saved +reader-plans:2,9.7s,1s",
	},
	{
		// A mistake reaches a server at weight 0. The kernel does not report how its remaining connections are forwarded, so
		// the correction has to wait until they are gone.
		missing: "the forwarding method of each open connection",
		rules:   []string{ruleRightEdits},
		applies: func(_ situation, detail string) bool {
			return strings.HasPrefix(detail, "correction: Unable to Update Real Server") && strings.Contains(detail, "switches to direct routing")
		},
		example: "pair/servers/1: real_server.weight=0,one +failover:2,4.7s,9.5s; real_server.forwarding_method=nat,no-ip-forward",
	},
	{
		// An idle backup server is treated like a failed one, so it leaves the table immediately where those are removed.
		missing: "a drain for a server that becomes a backup",
		rules:   []string{ruleSurvival},
		applies: func(s situation, detail string) bool {
			return slices.Contains(s.step.Edits, "real_server.backup=true,one") && strings.Contains(detail, "has removed")
		},
		example: "pair/group/10: virtual_server.recommended=false; virtual_server.persistence.timeout=1s; real_server.backup=true,one",
	},
	{
		// After a split brain in which the remaining director accepted no advert of the other one, clients still send there. A
		// backup's own ARP cache does not show that. A tracked service's only server can fail again during the election that
		// follows its recovery.
		missing: "a witness outside the directors",
		rules:   []string{ruleStatus, ruleServed, rulePortReuse, ruleSurvival},
		applies: func(s situation, detail string) bool {
			// Adverts that stop in the middle of an apply look like its fault, so the provider undoes the instance.
			undone := s.step.Has(edit.Mute, edit.Deaf) && strings.Contains(s.output, "receives no adverts from the active director")
			unbridged := undone || s.blocksBothChannels()
			if unbridged && strings.Contains(detail, "does not accept") {
				return true
			}
			split := s.splits() || separated.MatchString(s.output)
			flaps := s.step.Has(edit.ServerFlaps) && s.transition.Edited.Sets("vrrp_instance.web.track_virtual_servers")
			return (split || flaps) && len(s.step.Faults) > 1 && strings.Contains(detail, "is served, but no request has been")
		},
		example: "pair/servers/1: new-vip +mute:1,13s,40s",
	},
}

// KnownFailures returns the missing mechanism for an example sequence of each known failure.
func KnownFailures() map[string]string {
	all := map[string]string{}
	for _, k := range knownFailures {
		all[k.example] = k.missing
	}
	return all
}

// violations returns the rules that an observation violates, with the missing mechanism of each known failure.
func (s situation) violations(phase string, o observation) (all []Violation) {
	unexplained := s.withoutHalfwayCosts(o)

	for _, rule := range rules {
		err := rule.check(o)
		if err == nil {
			continue
		}

		remaining := err
		if slices.Contains(trafficRules, rule.name) {
			remaining = rule.check(unexplained)
		}
		if remaining == nil {
			all = append(all, Violation{Rule: rule.name, Detail: phase + ": " + err.Error(), Missing: atomicPeerChange})
			continue
		}

		v := Violation{Rule: rule.name, Detail: phase + ": " + remaining.Error()}
		v.Missing = s.missingMechanism(v)
		all = append(all, v)
	}
	return all
}

func (s situation) missingMechanism(v Violation) string {
	for _, k := range knownFailures {
		if slices.Contains(k.rules, v.Rule) && k.applies(s, v.Detail) {
			return k.missing
		}
	}
	return ""
}
