package model

import (
	"fmt"
	"slices"
)

// Outcome is what an unverified sequence does to the client.
type Outcome struct {
	Sequence string
	// Breaks is a rule that it violates. If it is empty, it violates none.
	Breaks string
}

// Check compares a report with the outcome.
func (o Outcome) Check(r Report) error {
	all := slices.Concat(r.Violations, r.Known)
	if len(all) == 0 && o.Breaks == "" || slices.ContainsFunc(all, func(v Violation) bool { return v.Rule == o.Breaks }) {
		return nil
	}
	return fmt.Errorf("the violations are %v, want %q", all, o.Breaks)
}

// Contract returns outcomes that depend only on the kernel. Both sites must produce them, which keeps the simulated packet
// path true to the real one.
func Contract() map[string]Outcome {
	// The client always hashes to the same server, so one of the deletes affects its reused port. Each follows a port's
	// first use by a second (syncDelay + 3 s - reuseInterval), and its drain ends before the second use.
	// Unless expire_nodest_conn is configured, the agent expires the connections of a deleted server.
	const deletes = "ipvs_settings.sysctls.expire_nodest_conn=false; " +
		"virtual_server.scheduler_flags=mh-fallback; +delete-server:1,3s,7s; +delete-server:2,3s,7s"
	return map[string]Outcome{
		"a reused port returns to a deleted server":  {"single/servers/1: virtual_server.recommended=false; " + deletes, rulePortReuse},
		"the derived conn_reuse_mode reschedules it": {"single/servers/1: " + deletes, ""},
		"NAT needs IP forwarding":                    {"single/group/1: virtual_server.recommended=false; virtual_server.forwarding_method=nat,no-ip-forward", ruleServed},
		"NAT needs a return route":                   {"single/group/1: virtual_server.forwarding_method=nat,no-return-route", ruleServed},
		"a tunnel needs an open port":                {"single/group/1: virtual_server.tunnel.port=6081", ruleServed},
		"direct routing needs the VIP on servers":    {"single/group/1: vip-that-servers-lack", ruleServed},
	}
}
