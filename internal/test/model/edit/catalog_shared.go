package edit

// timeoutEdits declares the edits of a resource's operation timeouts.
func timeoutEdits(s scope) {
	s.right(`create="10m"; update="10m"; delete="10m"`, family("bookkeeping"))
}

// hookEdits declares the edits of a resource's notify attribute. The resource can be in the given state.
func hookEdits(s scope, state string) {
	s = s.and(family("bookkeeping"))
	program := s.in("notify.program", with(`command=["/run/scripts/true"]`))
	program.right(`command=["/run/scripts/true", "changed"]; style="event"; timeout="20s"; states=["` + state + `"]`)
	program.right(`commands.d1=["/run/scripts/true", "d1"]`)
	program.wrong(`commands.d9=["/run/scripts/true"]`)
	program.each(Slip, `command=["/run/scripts/false"]`, with(`retry=`))
	program.in("secret", with(`value_wo=sha1("old"); value_wo_version=1`)).right(`value_wo=sha1("new"); value_wo_version=2`)
	if state == "down" { // the hooks of a virtual server do not converge
		program.right(`retry=false; repeat="0s"`)
		program.wrong(`retry=true; repeat="20s"`)
	} else {
		program.right(`retry=true; repeat="20s"`)
	}

	webhook := s.in("notify.chat", with(`webhook=; webhook.url="http://192.0.2.25/"`)).in("webhook")
	webhook.right(`url="http://192.0.2.25/healthz"`)
	webhook.right(`url_wo="http://192.0.2.25/healthz"; url_wo_version=2`, with(`url=; url_wo="http://192.0.2.25/"; url_wo_version=1`))
	webhook.each(Slip, `url="http://192.0.2.25:81/"`)
	webhook.right(`ca_cert_pem=file("ca.pem")`, with(`url="https://192.0.2.25/"`))
	webhook.right(`secret_wo=sha1("new"); secret_wo_version=2`, with(`secret_wo=sha1("old"); secret_wo_version=1`))
}

// forwardingEdits declares the edits of the attributes that real servers inherit from their service.
func forwardingEdits(s scope) {
	s.right(`drain_timeout="1s"; initial_state="up"; initial_state="down"; on_failure="quiesce"`)
	s.right(`slow_start="1s"; on_failure="remove"`, onVRRP)
	s.wrong(`on_failure="remove"`, on(Anycast), tagged("anycast"), given(`/real_server.*.on_failure=`))
	s.right(`forwarding_method="tunnel"`, with(`tunnel=`))
	s.each(Slip, `forwarding_method="dr"`, given(`forwarding_method="tunnel"`), with(`tunnel=`)) // see entersDirectRouting
	s.right(`forwarding_method="nat"`, with(`tunnel=`), natReady)
	s.wrong(`forwarding_method="nat"`, onVRRP, tagged("no-ip-forward"), with(`tunnel=`), inheritedForwarding,
		when(isWithoutNAT), given("/"+settings+".sysctls.ip_forward=false"))
	s.wrong(`forwarding_method="nat"`, onVRRP, tagged("no-return-route"), with(`tunnel=`), inheritedForwarding, when(isPlainDR), when(isWithoutNAT),
		when(func(c Config) bool { return !c.has(instance + ".excluded_addresses") }), // a released gateway stays in ARP caches
		given("/"+settings+".sysctls.ip_forward=true; /"+settings+".sysctls.conntrack="))
	s.wrong(`forwarding_method="nat"`, on(Anycast), tagged("anycast"), inheritedForwarding)

	tunnel := s.and(with(`forwarding_method="tunnel"; tunnel=`)).in("tunnel")
	tunnel.right(`type="ipip"; type="gre"`)
	tunnel.right(`port=6080`, with(`type="gue"`))
	tunnel.right(`checksum="checksum"`, with(`type="gue"; port=6080`))
	tunnel.wrong(`type="gue"`) // without a port
	tunnel.wrong(`port=6081`, with(`type="gue"`), inheritedForwarding, when(isPlainDR))
}

var inheritedForwarding = given(`/real_server.*.forwarding_method=; /real_server.*.tunnel=`)

// isWithoutNAT reports whether no server uses nat, even after inheritedForwarding.
func isWithoutNAT(c Config) bool { return !c.usesNAT() && c.get(service+".forwarding_method") != "nat" }

// natReady makes the active director the gateway of the real servers.
func natReady(e *edit) {
	onVRRP(e)
	given(natNetwork)(e)
}

const natNetwork = `/ipvs_settings.all.sysctls.ip_forward=true; /vrrp_instance.web.excluded_addresses.0.address="192.0.2.99/24"`
