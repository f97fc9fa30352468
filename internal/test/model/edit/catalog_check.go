package edit

// checkEdits declares the edits of health checks. Package backend defines what the servers respond to.
func checkEdits(all scope) {
	healthCheckEdits(all.and(family("service check"), given(`/real_server.*.health_check=`)), service+".health_check")
	healthCheckEdits(all.and(family("server check")), servers+".health_check")
}

func (c Config) clearProbes(check string) {
	c.assign(check, `dns=; grpc=; http=; ping=; script=; smtp=; tcp=; udp=; postgresql=; mysql=; redis=`)
}

// healthCheckEdits declares the edits of the check at path.
func healthCheckEdits(all scope, path string) {
	s := all.in(path, resetting(func(c Config) {
		c.clearProbes(path)
		c.assign(path, checkTiming)
	}))
	slow := does(assigner(path, slowTiming))
	common := s.and(with(`http.path="/healthz"`))
	common.right(`interval="4s"; timeout="2800ms"; rise=2; fall=4; flap_damping=true; only_when_active=true; firewall_mark=9;
		source="eth0"; retry_interval="1500ms"`)
	common.wrong(`timeout="1us"; interval="1s"; source="eth1"; source="192.0.2.200"; firewall_mark=13; retry_interval="0s"`)
	vip := common.and(when(isPlainDR))
	vip.right(`require_vip=true`)
	vip.right(`require_vip=true`, tagged("tunnel"), inheritedForwarding, given("/"+service+`.forwarding_method="tunnel"`))
	vip.right(`require_vip=true`, tagged("follow"), onVRRP, given("/"+service+`.follow=lvs_vrrp_instance.web.name`))
	vip.wrong(`require_vip=true`, tagged("closed-tunnel"), inheritedForwarding,
		with("/"+service+`.forwarding_method="tunnel"; /`+service+`.tunnel=; /`+service+`.tunnel.type="gue"; /`+service+`.tunnel.port=6081`))
	common.wrong(`require_vip=true`, tagged("nat"), natReady, inheritedForwarding,
		given("/"+service+`.forwarding_method="nat"; /`+service+".tunnel="))

	probeEdits(s, slow, false)
	s.in("http").wrong(`path="/health"`, tagged("only-when-active"), given("/"+service+".health_check.only_when_active=true"))

	program := s.and(slow).in("script")
	program.right(`name=lvs_check_script.probe.name`, does(Config.addScript))
	program.right(`dynamic_weight=true`, onVRRP, does(Config.addScript), with(`name=lvs_check_script.probe.name`))
	program.wrong(`name=lvs_check_script.broken.name`, withBrokenScript)
	program.wrong(`name="porbe"`)
}

// probeEdits declares the edits of the probes in a health check or a check script. slow gives a probe more time.
func probeEdits(s scope, slow option, inScript bool) {
	var more, httpPort string
	if inScript { // which has no real server
		more, httpPort = `; address="192.0.2.25"`, "; port=80"
	}
	// target declares the attributes that select a probe's target.
	target := func(kind, base, otherPort string, options ...option) scope {
		probe := s.in(kind, with(base+more)).and(options...)
		probe.right(`address="192.0.2.25"; port=` + otherPort)
		probe.wrong(`address="192.0.2.31"; port=81`)
		return probe
	}

	http := target("http", `path="/healthz"`+httpPort, "8080")
	requestEdits(http)
	requestEdits(http.in("additional_requests.0", with(`path="/healthz"`)))
	tlsEdits(http.and(slow, with(`port=443`)).in("tls"))
	http.right(`version="2"`, slow)
	http.right(`follow_redirects=true`, with(`path="/moved"; method="GET"`))
	http.wrong(`follow_redirects=false`, with(`path="/moved"`))
	http.right(`headers_wo={ X-Key = "new" }; headers_wo_version=2`, with(`headers_wo={ X-Key = "old" }; headers_wo_version=1`))
	auth := http.in("basic_auth", with(`username="monitor"; password_wo="secret"; password_wo_version=1`))
	auth.right(`username="monitor"; password_wo="secret"; password_wo_version=2`)
	auth.wrong(`username="monitr"; password_wo="stale"`, with(`password_wo_version=3`))

	tcp := target("tcp", `port=80`, "8080")
	tcp.right(`send="GET / HTTP/1.0\r\n\r\n"`, with(`port=8081; expect="200"`))
	tcp.wrong(`send="PING\r\n"`, with(`expect="200"`))
	tcp.right(`expect="220"`, with(`port=25`))
	tcp.wrong(`expect="PONG"`, with(`port=25`))

	udp := target("udp", `port=7; send="ping"; expect="ping"`, "7")
	udp.right(`send="ping again"; expect="pin"`)
	udp.wrong(`send="pnig"; expect="pong"`)
	hex := udp.and(with(`send=; expect=; send_hex="1b00"; expect_hex="1b00"`))
	hex.right(`send_hex="1b00ff"; expect_hex="1b"`)
	hex.wrong(`send_hex="1c00"; expect_hex="ff"`)

	dns := target("dns", `port=53; name="web.test"; expected_answers=`, "53")
	dns.right(`name="www.web.test"; protocol="tcp"; type="AAAA"; expected_answers=["192.0.2.100"]; expected_rcode="NOERROR"`)
	dns.wrong(`name="wbe.test"; expected_answers=["192.0.2.200"]; expected_rcode="NXDOMAIN"`)
	dns.wrong(`type="TXT"`, with(`expected_answers=["192.0.2.100"]`))

	grpc := target("grpc", `port=80`, "8080", slow)
	grpc.right(`service="shop"`)
	grpc.wrong(`service="shpo"`)
	tlsEdits(grpc.and(with(`port=443`)).in("tls"))

	smtp := target("smtp", `port=25`, "25")
	smtp.right(`hello="director.test"`)
	tlsEdits(smtp.in("starttls", slow))
	tlsEdits(smtp.and(slow, with(`port=465`)).in("tls"))

	for _, engine := range []struct{ name, port, tlsPort string }{{"postgresql", "5432", "5432"}, {"mysql", "3306", "3306"}, {"redis", "6379", "6380"}} {
		database := target(engine.name, `user="monitor"; password_wo="secret"; password_wo_version=1; port=`+engine.port, engine.port, slow)
		database.right(`user="monitor"; password_wo="secret"; password_wo_version=2; role="writable"`)
		database.wrong(`user="monitr"; password_wo="stale"; role="replica"`, with(`password_wo_version=3`))
		tlsEdits(database.and(with(`port=` + engine.tlsPort)).in("tls"))
		if engine.name == "postgresql" {
			// With an address, all servers share one primary.
			patroni := database.and(with(`role="primary"; address="192.0.2.25"`)).in("patroni")
			patroni.right(`port=8080`)
			patroni.wrong(`port=8009`)
			if inScript {
				patroni.right(`dcs_endpoints=["192.0.2.25:80"]`, with(`port=8080`))
			} else {
				patroni.right(`dcs_endpoints=[]`, with(`port=8080`))
			}
			patroni.wrong(`dcs_endpoints=["127.0.0.1:2379"]`)
			tlsEdits(patroni.and(with(`port=443`)).in("tls"))
		}
		if engine.name != "redis" {
			database.right(`database="shop"`)
			database.wrong(`database="shpo"`)
		}
	}

	s.right(`ping.address="192.0.2.25"`)
	s.wrong(`ping.address="192.0.2.31"`)
}

func requestEdits(s scope) {
	s.right(`path="/"; host="web.test"; method="OPTIONS"; headers={ X-Token = "secret" }; expected_status=["200"];
		expected_body="up"; expected_match="u+p"; expected_json={ "/status" = "up" }`)
	s.wrong(`path="/health"; host="wbe.test"; method="PUT"; headers={ X-Token = "stale" }; expected_status=["204"];
		expected_body="OK"; expected_match="^up"; expected_json={ "/state" = "up" }`)
	s.right(`unexpected_match="down|maintenance"; expected_digest="dd9d4a58130e9515374e60a55e9f3b51"`)
	s.wrong(`unexpected_match="up"; expected_digest="0f6a7aaa1052305734b271e3e2df17e2"`)
	s.right(`body="ping"`, with(`method="POST"`))
	s.wrong(`body="pnig"`, with(`method="POST"`))
}

func tlsEdits(s scope) {
	s = s.and(family("TLS"), with(`ca_cert_pem=file("ca.pem")`))
	s.right(`ca_cert_pem=file("ca.pem"); min_validity="1h"; minimum_version="1.3"; server_name="web.test"`)
	s.wrong(`ca_cert_pem=file("client.pem"); server_name="wbe.test"; min_validity="336h"`)
	s.right(`verify=false`, with(`ca_cert_pem=`))
	s.wrong(`verify=true`, with(`ca_cert_pem=`))
	const certificate = `client_cert_pem=file("client.pem"); client_key_pem_wo=file("client-key.pem"); client_key_pem_wo_version=1`
	s.right(certificate, with(certificate))
	s.wrong(`client_cert_pem=file("ca.pem")`, with(certificate))
}
