package main

import (
	"regexp"
	"slices"
	"time"
)

// row is one failure. Before its steps, d1 holds the VIP and serves the client.
type row struct {
	name, scenario string
	design         design
	steps          []step
	// watch is how long the client continues after the last step.
	watch time.Duration
	// server is the director that should serve the client in the end.
	server int
	// recovers is set if no fault remains, so that status should report that all is well.
	recovers bool
	// splits is set if the former holder cannot learn of its successor, so that status should report a split brain.
	splits bool
	// mentions is a regular expression that status should match in the end.
	mentions string
	metrics  []metric
}

// design is the configuration of a pair. Both programs get the same priorities and intervals.
type design struct {
	service    service
	priorities [2]int
	noPreempt  bool
	// weight applies to the agent's trackers, unless it is 0. Those of keepalived have none, which is its fastest failover.
	weight int
	// apiNetwork puts the agents' API on a second switch, which no fault affects.
	apiNetwork bool
	// remedy is what keepalived gets in addition for this failure.
	remedy remedy
}

func (d design) with(r remedy) design {
	d.remedy = r
	return d
}

// The designs of the tutorial and of the module database-primary.
var (
	proxyPair    = design{service: haproxy{}, priorities: [2]int{150, 100}}
	databasePair = design{service: postgres{}, priorities: [2]int{150, 100}, noPreempt: true, remedy: compareTimelines}
)

const (
	// interval is the time between adverts, and between checks.
	interval = time.Second
	// downInterval is how long a backup of priority 100 waits for an advert (RFC 9568, section 6.1).
	downInterval = 3*interval + (256-100)*interval/256
	// prompt is the goal for a move that has nothing to wait for.
	prompt = 100 * time.Millisecond
	// rescue is the goal for a move that a safeguard must not hold back: two probes and an election, as with plain VRRP.
	rescue = 2*interval + downInterval
	// short outlasts an election. long also outlasts a failure's detection before it.
	short, long = 6 * time.Second, 12 * time.Second
)

// Rules for the switch.
const (
	allAdverts     = "ip protocol vrrp"
	holdersAdverts = "iifname e-d1 ip protocol vrrp"
	toHolder       = "oifname e-d1"
	fromHolder     = "iifname e-d1"
	holderToRouter = "iifname e-d1 oifname e-c"
	routerToHolder = "iifname e-c oifname e-d1"
	ipToHolder     = toHolder + " ether type ip"
	ipFromHolder   = fromHolder + " ether type ip"
)

// What status should mention.
const blockedAdverts, twoPrimaries = `adverts are blocked`, `multiple primaries`

// rows has the longest row first, so that the others run alongside it.
var rows = []row{
	{
		name: "crash-loop", scenario: "proxy crashes 8 times 7 s apart",
		design: proxyPair.with(neverPreempt),
		steps:  slices.Repeat([]step{crash(d1), pause(500 * time.Millisecond), startD1, pause(6400 * time.Millisecond)}, 8),
		server: d2, mentions: `failed repeatedly`,
		metrics: []metric{outage, moves.atMost(4)},
	},
	{
		name: "planned", scenario: "planned failover and return with 50 open connections each",
		design: proxyPair,
		steps:  []step{moveWithConnections(d2), moveWithConnections(d1)}, watch: 2 * interval, server: d1, recovers: true,
		metrics: []metric{
			connections("broken", wasReset, hung, failedOtherwise).atMost(0),
			connections("hung", hung), connections("reset", wasReset), outage.within(prompt), moves.atMost(2),
		},
	},
	{
		name: "successor-hangs", scenario: "successor's proxy hangs after a planned failover",
		design: proxyPair.with(probeProxy),
		steps:  []step{failOver, awaitServer(d2), pause(short), hang(d2)}, watch: long, server: d1,
		metrics: []metric{outage.within(rescue), moves.atMost(2)},
	},
	{
		// The second restart makes d1 count as flapping.
		name: "damped", scenario: "proxy restarts twice while the backup's does not listen on the VIP",
		design: design{service: haproxy{backupOnLoopback: true}, priorities: [2]int{150, 100}},
		steps: []step{
			crash(d1), pause(2 * interval), startD1, awaitServer(d1), pause(short),
			crash(d1), pause(2 * interval), startD1,
		},
		watch: long, server: d1,
		metrics: []metric{afterLastStep.within(rescue)},
	},
	{
		name: "small-weight", scenario: "proxy dies with priorities 200 and 100 and weight -60",
		design: design{service: haproxy{}, priorities: [2]int{200, 100}, weight: -60},
		steps:  []step{crash(d1)}, watch: short, server: d2,
		metrics: []metric{outage, afterVerdict(d1).within(time.Second)},
	},
	{
		name: "no-preempt", scenario: "proxy dies without preemption",
		design: design{service: haproxy{}, priorities: [2]int{150, 100}, noPreempt: true},
		steps:  []step{crash(d1)}, watch: short, server: d2,
		metrics: []metric{outage, afterVerdict(d1).within(time.Second)},
	},
	{
		name: "no-preempt-no-api", scenario: "proxy dies without preemption while the API is blocked",
		design: design{service: haproxy{}, priorities: [2]int{150, 100}, noPreempt: true},
		steps:  []step{blockAPI, pause(short), crash(d1)}, watch: long, server: d2,
		metrics: []metric{outage.within(downInterval), moves.atMost(1)},
	},
	{
		name: "no-weight", scenario: "proxy dies with no weight",
		design: proxyPair,
		steps:  []step{crash(d1)}, watch: short, server: d2,
		metrics: []metric{outage, afterVerdict(d1).within(prompt)},
	},
	{
		name: "top-priorities", scenario: "proxy dies with no weight and priorities 254 and 253",
		design: design{service: haproxy{}, priorities: [2]int{254, 253}},
		steps:  []step{crash(d1)}, watch: short, server: d2,
		metrics: []metric{outage, afterVerdict(d1).within(prompt)},
	},
	{
		name: "blocked", scenario: "VRRP blocked both ways",
		design: proxyPair.with(probeVIP),
		steps:  []step{drop(allAdverts)}, watch: long, server: d1, mentions: blockedAdverts,
		metrics: []metric{outage.within(prompt), moves.atMost(0), twoHolders.within(prompt)},
	},
	{
		name: "one-way", scenario: "VRRP blocked one way",
		design: proxyPair.with(probeVIP),
		steps:  []step{drop(holdersAdverts)}, watch: long, server: d1, mentions: blockedAdverts,
		metrics: []metric{outage.within(prompt), moves.atMost(0), twoHolders.within(prompt)},
	},
	{
		name: "blocked-crash", scenario: "proxy dies while VRRP is blocked both ways",
		design: proxyPair.with(probeVIP),
		steps:  []step{drop(allAdverts), pause(short), crash(d1)}, watch: long, server: d2,
		metrics: []metric{outage.within(downInterval), moves.atMost(1), twoHolders.within(interval)},
	},
	{
		name: "one-way-crash", scenario: "proxy dies while VRRP is blocked one way",
		design: proxyPair.with(probeVIP),
		steps:  []step{drop(holdersAdverts), pause(short), crash(d1)}, watch: long, server: d2,
		metrics: []metric{outage.within(downInterval), moves.atMost(1), twoHolders.within(interval)},
	},
	{
		name: "blocked-dead-backup", scenario: "VRRP blocked while the backup's proxy is dead",
		design: proxyPair,
		steps:  []step{crash(d2), drop(allAdverts)}, watch: long, server: d1, mentions: blockedAdverts,
		metrics: []metric{outage.within(prompt), twoHolders.within(prompt)},
	},
	{
		name: "router", scenario: "active director cannot reach its router",
		design: proxyPair.with(probeRouter),
		steps:  []step{drop(holderToRouter, routerToHolder)}, watch: long, server: d2, mentions: regexp.QuoteMeta(routerAddress) + `\b`,
		metrics: []metric{outage.within(5 * time.Second), moves.atMost(1), twoHolders},
	},
	{
		name: "send-only", scenario: "active director can send but not receive",
		design: proxyPair.with(probeRouter),
		steps:  []step{drop(toHolder)}, watch: long, server: d2,
		metrics: []metric{outage.within(5 * time.Second), moves.atMost(1), twoHolders},
	},
	{
		name: "arp-only", scenario: "active director's port passes only ARP while the API has its own network",
		design: design{service: haproxy{}, priorities: [2]int{150, 100}, apiNetwork: true},
		steps:  []step{drop(ipToHolder, ipFromHolder)}, watch: long, server: d2, splits: true,
		metrics: []metric{outage.within(rescue), moves.atMost(1), twoHolders},
	},
	{
		name: "promotion", scenario: "replica promoted after the primary crashed",
		design: databasePair,
		steps:  []step{crash(d1), pause(short), promote}, watch: short, server: d2,
		metrics: []metric{afterLastStep, afterVerdict(d2).within(prompt)},
	},
	{
		name: "two-primaries", scenario: "replica promoted while the primary runs",
		design: databasePair,
		steps:  []step{promote},
		watch:  long, server: d2, mentions: twoPrimaries,
		metrics: []metric{outage, wrongWrites, lastWrongWrite.within(2 * interval)},
	},
	{
		name: "primary-reconnects", scenario: "former primary returns from a partition",
		design: databasePair,
		steps:  []step{drop(toHolder, fromHolder), promote, awaitServer(d2), pause(3 * interval), stopDropping},
		watch:  long, server: d2, mentions: twoPrimaries,
		metrics: []metric{wrongWrites, lastWrongWrite.within(2 * interval)},
	},
	{
		name: "primary-boots", scenario: "former primary restarts writable",
		design: databasePair,
		steps:  []step{crash(d1), promote, awaitServer(d2), startD1},
		watch:  long, server: d2, mentions: twoPrimaries,
		metrics: []metric{wrongWrites.atMost(0)},
	},
	{
		name: "restore", scenario: "old backup restored on the replica's host",
		design: databasePair,
		steps:  []step{pause(3 * interval), crash(d2), restoreBackup},
		watch:  long, server: d1, mentions: twoPrimaries,
		metrics: []metric{wrongWrites.atMost(0)},
	},
	{
		name: "power", scenario: "active director loses power",
		design: proxyPair,
		steps:  []step{powerOff}, watch: short, server: d2,
		metrics: []metric{outage.within(downInterval)},
	},
	{
		name: "reboot", scenario: "active director reboots",
		design: proxyPair,
		steps:  []step{withConnections(d2, shutDown), pause(short), powerOn}, watch: long, server: d1, recovers: true,
		metrics: []metric{connections("broken", wasReset, hung, failedOtherwise).atMost(0), outage.within(prompt), moves.atMost(2)},
	},
}

func rowNames() (names []string) {
	for _, r := range rows {
		names = append(names, r.name)
	}
	return names
}
