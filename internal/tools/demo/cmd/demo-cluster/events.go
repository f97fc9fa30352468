package main

// event is something that happens to the cluster and, at the same time, to the pair.
type event struct {
	title         string
	cluster, pair []step
	// mayFail is set if new connections fail until the loss is detected.
	mayFail bool
}

func upgradeInPlace() event {
	return event{title: "an agent is upgraded in place",
		cluster: []step{isUpgraded("d2"), hops("d1", "d2", "d3")},
		pair:    []step{isUpgraded("p1"), leads("p1")}}
}

func events() []event {
	const (
		fourServers   = `["192.0.2.21","192.0.2.22","192.0.2.23","192.0.2.24"]`
		fourDirectors = `{d1="https://192.0.2.11:8443",d2="https://192.0.2.12:8443",d3="https://192.0.2.13:8443",d4="https://192.0.2.14:8443"}`
	)
	return []event{
		{title: "an agent is stopped and restarted",
			cluster: []step{stops("d1"), hops("d2", "d3"), starts("d1"), hops("d1", "d2", "d3")},
			pair:    []step{stops("p1"), leads("p2"), starts("p1"), leads("p1")}},
		upgradeInPlace(),
		{title: "an agent is killed and restarted",
			cluster: []step{isKilled("d3"), starts("d3"), hops("d1", "d2", "d3")},
			pair:    []step{isKilled("p1"), starts("p1"), leads("p1")}},
		{title: "a director is disconnected", mayFail: true,
			cluster: []step{isCutOff("d3"), hops("d1", "d2")},
			pair:    []step{isCutOff("p1"), leads("p2")}},
		{title: "it is reconnected",
			cluster: []step{comesBack("d3"), hops("d1", "d2", "d3")},
			pair:    []step{comesBack("p1"), leads("p1")}},
		{title: "a fourth director joins",
			cluster: []step{starts("d4"), apply("directors", fourDirectors), hops("d1", "d2", "d3", "d4")}},
		{title: "a server is added, then a director disconnected", mayFail: true,
			cluster: []step{apply("real_servers", fourServers), isCutOff("d1"), hops("d2", "d3", "d4")},
			pair:    []step{apply("real_servers", fourServers), isCutOff("p1"), leads("p2")}},
		{title: "it is reconnected",
			cluster: []step{comesBack("d1"), hops("d1", "d2", "d3", "d4")},
			pair:    []step{comesBack("p1"), leads("p1")}},
		{title: "one director marks rs2 down, and another leaves",
			cluster: []step{distrusts("d2", "rs2"), stops("d1"), hops("d2", "d3", "d4")},
			pair:    []step{distrusts("p2", "rs2"), stops("p1"), leads("p2")}},
		{title: "rs2 dies", mayFail: true, cluster: []step{dies("rs2")}, pair: []step{dies("rs2")}},
	}
}
