package servicetest

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// shutdownCase is a command on a pair of proxies, of which d1 holds the VIPs. In scripts, $proxy is the proxy's unit.
type shutdownCase struct {
	name string
	// inCI names the proxy with which CI runs the case.
	inCI string

	// setup runs on both directors before the apply, and inputs are added to the module.
	setup, inputs string
	twoVIPs       bool
	// before runs once the connections are open. Then command runs on its directors concurrently.
	before, command scripts
	// endless clients do not close their connections. Others do after clientsStay.
	endless bool
	// bootsAgain has a host boot as soon as it is off. Otherwise it stays off during the measurement.
	bootsAgain bool

	takes   span
	outcome clientOutcome
	// prints is part of the output of d1's shutdown unit.
	prints string
}

// scripts are by the name of the director.
type scripts map[string]string

// span bounds the time until a command has returned, or its hosts are off.
type span struct{ least, most time.Duration }

const clientsStay = 15 * time.Second

var (
	noWait        = span{0, clientsStay - 2*time.Second}
	untilClosed   = span{clientsStay, clientsStay + 15*time.Second}
	untilDeadline = span{time.Minute, time.Minute + 15*time.Second}

	// These include the boots.
	beforeDeadline    = span{0, time.Minute}
	withinOneDeadline = span{0, 90 * time.Second}
)

type clientOutcome int

const (
	noneBreaks clientOutcome = iota
	// allAreClosed means that no client is left waiting.
	allAreClosed
	allBreak
	newOnesWork
	openOnesWork
)

const (
	restartAgent = "systemctl restart lvs-agent"
	stopAgent    = "systemctl stop lvs-agent"
	awaitVIP     = "until ip address | grep -qF " + stacks.VIP + "/; do sleep 0.2; done; sleep 3; "
	beginDrain   = "lvs-agent failover proxy"

	// The unit has a name that lvs-agent-shutdown.service does not list.
	renameProxy = `systemctl disable --now $proxy
		cp /lib/systemd/system/$proxy /etc/systemd/system/other.service
		systemctl enable --now other`

	// systemd starts the proxy for a connection to another port.
	activateBySocket = `systemctl disable --now $proxy
		printf '[Socket]\nListenStream=127.0.0.1:81\n' >/etc/systemd/system/${proxy%.*}.socket
		systemctl daemon-reload
		systemctl start ${proxy%.*}.socket
		: </dev/tcp/127.0.0.1/81`

	// The guide gives this advice for a proxy that is not enabled.
	orderByDropIn = `systemctl disable other
		mkdir /etc/systemd/system/lvs-agent-shutdown.service.d
		printf '[Unit]\nAfter=other.service\n' >/etc/systemd/system/lvs-agent-shutdown.service.d/override.conf
		systemctl daemon-reload`

	installSlowHook = `printf '#!/bin/sh\nsleep 8\n' >/tmp/slow; install -D /tmp/slow /etc/lvs-agent/scripts/slow`
	slowHook        = `notify = { slow = { command = ["/etc/lvs-agent/scripts/slow"], states = ["initialize"] } }`
)

var (
	rebootD1 = scripts{"d1": "reboot"}
	draining = scripts{"d1": beginDrain}
)

var shutdownCases = []shutdownCase{
	{name: "reboot holder", command: rebootD1, takes: untilClosed, prints: "proxy: waiting for its connections to finish"},
	{name: "reboot backup", command: scripts{"d2": "reboot"}, takes: noWait},
	{name: "poweroff holder", command: scripts{"d1": "poweroff"}, takes: untilClosed},
	{name: "poweroff backup", command: scripts{"d2": "poweroff"}, takes: noWait},
	{name: "restart holder", command: scripts{"d1": restartAgent}, takes: noWait},
	{name: "restart backup", command: scripts{"d2": restartAgent}, takes: noWait},
	{name: "stop holder", inCI: "nginx", command: scripts{"d1": stopAgent}, takes: untilClosed},
	{name: "stop holder with endless clients", endless: true, command: scripts{"d1": stopAgent}, takes: untilDeadline, outcome: allAreClosed},
	{name: "stop backup", command: scripts{"d2": stopAgent}, takes: noWait},

	{name: "poweroff both", inCI: "haproxy", command: scripts{"d1": "poweroff", "d2": "poweroff"}, takes: noWait, outcome: allBreak},
	{
		name: "reboot during a poweroff", endless: true,
		command: scripts{"d1": "poweroff", "d2": "sleep 2; reboot"}, takes: untilDeadline, outcome: allBreak,
	},
	{
		name: "reboot both", endless: true, bootsAgain: true,
		command: scripts{"d1": "reboot", "d2": "reboot"}, takes: withinOneDeadline, outcome: allBreak,
	},
	{
		name: "reboot both in turn", inCI: "haproxy", endless: true, bootsAgain: true,
		command: scripts{"d1": "reboot", "d2": awaitVIP + "reboot"}, takes: beforeDeadline, outcome: newOnesWork, prints: "waits for this host",
	},
	{
		name: "reboot both with the backup first", bootsAgain: true, before: scripts{"d2": slowBoot},
		command: scripts{"d1": "sleep 0.5; reboot", "d2": "reboot"}, takes: beforeDeadline, prints: "serving the VIPs until",
	},
	{
		name:    "reboot while the successor's proxy fails",
		command: scripts{"d1": "reboot", "d2": awaitVIP + "systemctl stop $proxy; sleep 5; systemctl start $proxy"},
		takes:   untilClosed, outcome: openOnesWork, prints: "serving the VIPs until",
	},
	{
		name: "reboot without the backup's proxy", before: scripts{"d2": "systemctl stop $proxy"},
		command: rebootD1, endless: true, takes: untilDeadline, outcome: allBreak, prints: "serving the VIPs until",
	},
	{
		name: "reboot without the backup's agent", before: scripts{"d2": stopAgent},
		command: rebootD1, endless: true, takes: untilDeadline, outcome: allBreak, prints: "serving the VIPs until",
	},
	{
		name: "reboot with a frozen agent", before: scripts{"d1": "systemctl kill --signal=STOP lvs-agent"},
		command: rebootD1, takes: noWait, outcome: allBreak, prints: "has not responded",
	},
	{
		name: "reboot with a stopped agent", before: scripts{"d1": stopAgent},
		command: rebootD1, takes: noWait, outcome: allAreClosed, prints: "is not running",
	},
	{name: "reboot with endless clients", endless: true, command: rebootD1, takes: untilDeadline, outcome: allAreClosed},

	{name: "restart former holder in a drain", before: draining, command: scripts{"d1": restartAgent}, takes: noWait},
	{name: "restart successor in a drain", before: draining, command: scripts{"d2": restartAgent}, takes: noWait},
	{name: "reboot former holder in a drain", before: draining, command: rebootD1, takes: untilClosed},
	{name: "reboot successor in a drain", before: draining, command: scripts{"d2": "reboot"}, takes: noWait},
	{name: "restart with a slow hook", setup: installSlowHook, inputs: slowHook, command: scripts{"d1": restartAgent}, takes: noWait},
	{name: "reboot with a slow hook", setup: installSlowHook, inputs: slowHook, command: rebootD1, takes: untilClosed},
	{
		name: "try-restart after an upgrade", inCI: "haproxy", before: scripts{"d1": "lvs-agent upgrade"},
		command: scripts{"d1": "systemctl try-restart lvs-agent"}, takes: noWait,
	},

	{
		name: "reboot with two VIPs and an unlisted proxy", inCI: "nginx", setup: renameProxy, twoVIPs: true,
		command: rebootD1, takes: untilClosed, prints: "second: waiting for its connections to finish",
	},
	{
		name: "reboot with a broken configuration", before: scripts{"d1": "lvs-agent upgrade; echo { >/etc/lvs-agent/agent.hcl"},
		command: rebootD1, takes: untilClosed,
	},
	{name: "reboot with a disabled proxy", setup: "systemctl disable $proxy", command: rebootD1, takes: untilClosed},
	{name: "reboot with a socket-activated proxy", setup: activateBySocket, command: rebootD1, takes: untilClosed},
	{name: "reboot with a proxy in a drop-in", setup: renameProxy + "\n" + orderByDropIn, command: rebootD1, takes: untilClosed},
}

// slowBoot delays the agent's next start. A container can otherwise be back before its partner has begun to shut down.
const slowBoot = `mkdir -p /etc/systemd/system/lvs-agent.service.d
	printf '[Service]\nExecStartPre=sleep 3\n' >/etc/systemd/system/lvs-agent.service.d/slow.conf`
