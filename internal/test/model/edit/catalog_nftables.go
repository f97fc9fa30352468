package edit

import "slices"

// nftablesFamily has the edits that need a slower guest, with nftables. Generate leaves them out.
const nftablesFamily = "nftables"

func nftablesEdits(all scope) {
	s := all.in(service, family(nftablesFamily))
	const gateway = `source_nat.address="192.0.2.99"`
	nat := s.and(natReady, inheritedForwarding, when(func(c Config) bool { return !c.has(service + ".additional_ports") }))
	nat.wrong(gateway, tagged("dr"), when(isPlainDR))
	nat = nat.and(given(`forwarding_method="nat"; tunnel=`))
	nat.wrong(`source_nat={}`, with(`source_nat=; source_nat={}`)) // the servers have the VIP themselves
	nat.wrong(`source_nat.address="192.0.2.98"; source_nat.address="2001:db8::99"`)
	nat.right(gateway, forced) // only its revert breaks connections
	all.in(settings, family(nftablesFamily), when(func(c Config) bool { return c.has(service + ".source_nat") })).
		wrong(`sysctls.conntrack=false`, tagged("source_nat"))

	const anyPort = `health_check.http.port=80; /real_server.*.port=0`
	ports := s.and(prepared(Config.resetChecksKeepingPort))
	single := ports.and(when(func(c Config) bool { return !c.has(service + ".additional_ports") }))
	single.wrong(`additional_ports=[8080]`) // the servers keep their port
	single.right(`additional_ports=[443]`, with(anyPort), forced)
	several := ports.and(when(func(c Config) bool { return c.has(service + ".additional_ports") }))
	several.right(`additional_ports=[443, "30000-30100"]; additional_ports=["30050-31000"]`)
	several.wrong(`additional_ports=["31000-30000"]; additional_ports=[443, "400-500"]`)
}

// resetChecksKeepingPort is resetChecks for real servers that may have port 0.
func (c Config) resetChecksKeepingPort() {
	if c.resetChecks(); c.has(service + ".additional_ports") {
		c.set(service+".health_check.http.port", "80")
	}
}

// NeedsNftables reports whether an edit of the sequence does.
func (s Sequence) NeedsNftables() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool {
		return slices.ContainsFunc(step.Edits, func(name string) bool {
			e, _ := find(name)
			return e.family == nftablesFamily || e.family == clientsFamily
		})
	})
}
