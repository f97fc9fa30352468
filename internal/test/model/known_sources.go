package model

// knownWithSources are the known failures of edits whose plan lacks a value.
var knownWithSources = []knownFailure{
	{
		// Terraform replaces a resource whose key is unknown, even if the key turns out the same. The plan cannot match the create
		// with a destroy, so the object is deleted first, or the create finds it in the way. A create is not rolled back.
		missing: "a transfer to a resource whose key is unknown",
		rules:   []string{ruleRightEdits, ruleMistakes, ruleServed, rulePortReuse, ruleSurvival},
		applies: func(s situation, _ string) bool { return s.step.HidesKey(s.transition.Edited) },
		example: "single/group/10: real_server.weight=5 ~unknown:virtual_server.web.name,5s",
	},
	{
		// A new name is a rename only if the rest of the identity is known to stay. Otherwise, Terraform replaces the resource.
		missing: "a rename of an object whose endpoint or router is unknown",
		rules:   []string{ruleServed, rulePortReuse, ruleSurvival},
		applies: func(s situation, _ string) bool { return s.step.HidesRename(s.transition) },
		example: "single/servers/10: virtual_server.name=local.service ~unknown:local.vip,5s",
	},
	{
		// The plan announces no move, so the old instance releases the VIP too early, or the new one is rejected.
		missing: "a VIP move between instances whose addresses or members are unknown",
		rules:   []string{ruleRightEdits, ruleServed, rulePortReuse, ruleSurvival},
		applies: func(s situation, _ string) bool { return s.transition.MovesVIP() && s.step.HidesVIPs() },
		example: "pair/group/10: merge-instances ~unknown:vrrp_instance.web.virtual_addresses,5s",
	},
	{
		// Only the write of the old instance ends a move. Both holders serve while Terraform delays that write.
		missing: "a VIP move that ends before the old instance is written",
		rules:   []string{ruleOneHolder},
		applies: func(s situation, _ string) bool { return s.transition.MovesVIP() && s.step.DelaysWrites() },
		example: "pair/group/10: split-instance ~unknown:vrrp_instance.web.members.d1.priority,15s",
	},
	{
		// The servers are destroyed and created, and a create does not know whether a later one has weight.
		missing: "a warning if servers with unknown keys all get weight 0",
		rules:   []string{ruleAnnounced},
		applies: func(s situation, _ string) bool { return s.step.HidesKey(s.transition.Edited) },
		example: "single/servers/10: real_server.weight=0 ~unknown:real_server.web.port,0s",
	},
}
