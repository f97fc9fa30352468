package edit

// resourceEdits declares the edits that add and delete whole resources, or move a VIP between them.
func resourceEdits(all scope) {
	s := all.and(family("resources"))
	has := func(path string, want bool) option { return when(func(c Config) bool { return c.has(path) == want }) }

	addExtra := func(c Config) { c.addService("extra", `address=local.vip; port=8081`) }
	removeExtra := with(`/virtual_server.extra=; /real_server_group.extra=`)
	s.add(Right, "add-service", does(addExtra))
	// Without a reference, Terraform may destroy the virtual server before its real servers.
	s.add(Right, "remove-service,unordered", has("virtual_server.extra", true), removeExtra,
		given(`/real_server_group.extra.virtual_server="extra"; /real_server_group.extra.directors=`))
	s.add(Right, "remove-service", prepared(addExtra), removeExtra)

	const shared = `virtual_addresses.2="` + secondVIP + `/24"`
	moves := s.in(instance, on(Pair), when(Config.SurvivesReboot), prepared(Config.addSecondService))
	moves.add(Right, "split-instance", has("vrrp_instance.api", false), given(shared), with(`virtual_addresses.2=`), does(Config.addSecondInstance))
	moves.add(Right, "merge-instances", has(instance+".virtual_addresses.2", false), prepared(Config.addSecondInstance), with(shared+`; /vrrp_instance.api=`))

	s.in(proxyScript, on(Proxy)).add(Right, "other-proxy-check", does(toggle(proxyScript+".command", fetch("/"), fetch("/healthz"))))
}
