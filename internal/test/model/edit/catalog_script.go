package edit

// trackedScript is the path of the script in the VRRP instance.
const trackedScript = "track_scripts.(lvs_check_script.probe.name)"

// systemdFamily has the edits that need systemd, which only the simulation imitates. Generate omits them.
const systemdFamily = "systemd"

var withBrokenScript = with(`/check_script.broken.name="broken"; /check_script.broken.command=["/run/scripts/false"];
	/check_script.broken.interval="10s"`)

// addScript adds a check script that passes after a moment, unless it exists.
func (c Config) addScript() {
	if !c.has(script) {
		c.assign(script, `name="probe"; command=["/run/scripts/sleep", "0.3"]; interval="10s"`)
	}
}

// trackScript makes the VIP depend on the script.
func (c Config) trackScript() {
	c.addScript()
	if c.has(anycast) {
		c.assign(anycast, `track_scripts=[lvs_check_script.probe.name]; on_failure="withdraw"`)
	} else {
		c.set(instance+"."+trackedScript, "{}")
	}
}

func scriptEdits(all scope) {
	all.add(Right, "track-script", family("script"), does(Config.trackScript))
	s := all.in(script, family("script"), prepared(Config.trackScript))
	timeoutEdits(s.in("timeouts"))
	s.right(`name="gateway"; interval="12s"; rise=2; fall=2; directors=local.directors`)

	s.right(`meant=["tcp_check_of_mysql"]`)

	s = s.and(with(`command=; commands=; content=; process=; file=; arguments=; quorum=; timeout=; unit=`), does(func(c Config) { c.clearProbes(script) }))
	probeEdits(s.and(family("script probe"), on(Single, Pair, Anycast)), with(`timeout=`), true)
	s.right(`unit="lvs-agent.service"`, family(systemdFamily))
	s.wrong(`unit="lvs-agnet.service"`, family(systemdFamily))
	s.right(`command=["/run/scripts/true"]; content="#!/bin/sh\nexit 0"; process="lvs-agent"`)
	s.wrong(`command=["/run/scripts/false"]; command=["/run/scripts/missing"]; content="#!/bin/sh\nexit 1"; process="haproxy"`)
	s.right(`commands.d1=["/run/scripts/true", "d1"]`, with(`command=["/run/scripts/true"]`))
	s.wrong(`commands.d9=["/run/scripts/true"]`, with(`command=["/run/scripts/true"]`))
	s.right(`file="/run/scripts/maintenance"`)
	s.wrong(`file="/run/scripts/unlisted"`)
	s.right(`arguments=["run"]; quorum=1`, with(`process="lvs-agent"`))
	s.wrong(`arguments=["serve"]; quorum=50`, with(`process="lvs-agent"`))
	s.right(`timeout="9s"`, with(`command=["/run/scripts/sleep", "0.3"]`))
	s.wrong(`timeout="100ms"`, with(`command=["/run/scripts/sleep", "0.3"]`))

	all.in(script, family("script"), tagged("health-check"), prepared(func(c Config) {
		c.resetChecks()
		c.addScript()
		c.assign(service+".health_check", slowTiming+`; script.name=lvs_check_script.probe.name`)
	})).wrong(`command=["/run/scripts/false"]`, with(`commands=; content=; file=; unit=`), does(func(c Config) { c.clearProbes(script) }))
}
