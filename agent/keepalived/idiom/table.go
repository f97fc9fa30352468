package idiom

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// idiom is something that scripts do under keepalived, and that has another effect under the agent.
type idiom struct {
	// match returns the program or file for the %s of problem, or "" if the step is something else.
	match   func(*reading, step) string
	problem string
	// replacement is for checks, and also for hooks unless forHook is set.
	replacement, forHook string
	// costly reports whether the difference can cost a VIP or a failover. If it is nil, it cannot.
	costly func(*reading, step) bool
}

// keepalivedIdioms depend on a running keepalived. In each list, the first match counts.
var keepalivedIdioms = []idiom{
	{
		match:       programIf(func(r *reading, s step) bool { return r.Role == WeakCheck && s.stopsKeepalived() }),
		problem:     "stops keepalived with %s, which moves no VIP of an agent, and a failure of this check may not move it either",
		replacement: "use exit 1 instead, and make the instance track the script without a weight" + preventFailback,
		costly:      always,
	},
	{
		match:       program(step.stopsKeepalived),
		problem:     "stops keepalived with %s, which moves no VIP of an agent",
		replacement: "use exit 1 instead, and track the script in each instance that must move" + preventFailback,
		forHook:     "remove the line, and make the instance track a check script that fails in this case" + preventFailback,
		costly:      (*reading).keepsVIP,
	},
	{
		match:       program(step.startsKeepalived),
		problem:     "starts keepalived with %s, so that it competes with the agent for the VIPs",
		replacement: "remove the line; a check script gives up the VIP with exit 1, and rejoins the election with exit 0" + preventFailback,
		costly:      always,
	},
	{
		match:       func(_ *reading, s step) string { return find(s.writtenFiles(), isKeepalivedConfiguration) },
		problem:     "changes %s, which the agent does not read",
		replacement: "to change the priority, track a check script with a weight; make other changes in Terraform",
		costly:      always,
	},
	{
		match:       program(step.reloadsKeepalived),
		problem:     "reloads keepalived with %s, which fails after the migration",
		replacement: "remove the line, and make the change in Terraform",
		costly:      (*reading).decidesCheck,
	},
	{
		match:       programIf((*reading).dependsOnKeepalived),
		problem:     "queries keepalived with %s, and finds it stopped after the migration",
		replacement: "remove the test, or look for the VIP with ip address",
		costly:      (*reading).decidesCheck,
	},
	{
		match:       func(_ *reading, s step) string { return find(s.namedFiles(), isKeepalivedConfiguration) },
		problem:     "reads %s, which Terraform does not update",
		replacement: "pass the value as an argument",
	},
	{
		match:       program(step.changesIPVS),
		problem:     "changes the IPVS table with %s, which the agent reverts for its own services",
		replacement: "use a health check or lvs-agent drain",
	},
	{
		match:       programIf(func(r *reading, s step) bool { return r.isCheck() && s.removesAddress() }),
		problem:     "removes an address with %s, which the agent restores if it is a VIP",
		replacement: "use exit 1 instead",
	},
}

// durationIdioms depend on how keepalived ends a script.
var durationIdioms = []idiom{
	{
		match:       (*reading).neverEnds,
		problem:     "waits for %s, but the agent kills a hook at its timeout, and delays the next one until then",
		replacement: "if it keeps running, give it a systemd unit, and use systemctl start",
		costly:      (*reading).losesService,
	},
	{
		match:       programIf((*reading).outlastsStop),
		problem:     "waits with %s, but a hook is killed " + spec.HookStopGrace.String() + " after the agent begins to stop",
		replacement: "start the slow part with systemd-run",
	},
	{
		match:       (*reading).trappedLock,
		problem:     "removes %s in a trap, which does not run if the agent kills the check at its timeout",
		replacement: "lock with flock, which needs no cleanup",
	},
}

// sandboxIdioms need something that agent/sandbox or lvs-agent.service denies.
var sandboxIdioms = []idiom{
	{
		match:       programIf((*reading).startsDaemon),
		problem:     "starts %s directly, and the agent kills it when the script exits",
		replacement: "give it a systemd unit, and use systemctl start or Restart=always",
		costly:      always,
	},
	{
		match:   (*reading).hiddenFile,
		problem: "uses %s, but the sandbox hides home directories",
		replacement: "move it to /opt or /var/lib, or set ProtectHome=read-only with systemctl edit lvs-agent if the " +
			"script's user may enter its directory; only root may enter /root",
		costly: func(r *reading, s step) bool { return r.decidesCheck(s) || r.isCheck() && s.loadsSettings() },
	},
	{
		match:       (*reading).hiddenCredentials,
		problem:     "runs a program that reads %s, but the sandbox hides home directories",
		replacement: "move it to /etc, and pass its path as an option",
		costly:      (*reading).decidesCheck,
	},
	{
		match:       (*reading).readOnlyFile,
		problem:     "writes to %s, which is read-only in the sandbox",
		replacement: "use /run or /var, or add the directory to ReadWritePaths= with systemctl edit lvs-agent",
		costly:      (*reading).losesState,
	},
	{
		match:   (*reading).forbiddenFile,
		problem: "uses %s, whose permissions also apply to root in the sandbox",
		replacement: "give the group root access to it, or run the script as its owner; in both cases, each directory in its " +
			"path needs the execute permission, which mode 0600 lacks",
		costly: (*reading).losesState,
	},
	{
		match:       programIf((*reading).needsExecutables),
		problem:     "gives %s a path, but the sandbox hides the executables of other processes",
		replacement: "use the program's name",
		costly:      (*reading).decidesCheck,
	},
	{
		match:       programIf((*reading).needsSocketOwners),
		problem:     "looks for the program behind a socket or file with %s, which the sandbox hides",
		replacement: "test the port with ss -ltn | grep :PORT, or the process with pgrep",
		costly:      (*reading).decidesCheck,
	},
	{
		match:       programIf(func(r *reading, s step) bool { return r.User != "root" && s.is("sudo doas su pkexec") }),
		problem:     "uses %s, which cannot gain privileges in the sandbox",
		replacement: "remove it, and run the script as the user that it needs",
		costly:      func(r *reading, s step) bool { return r.decidesCheck(s) || r.Role == Hook && r.startsService },
	},
	{
		match:       programIf(func(_ *reading, s step) bool { return s.is("sudo") || s.is("su runuser") && s.has("- -l --login") }),
		problem:     "uses %s, which can fail in the sandbox, where root has few capabilities and home directories are hidden",
		replacement: "remove it, and run the script as the user that it needs",
	},
	{
		match:       programIf((*reading).needsRawSockets),
		problem:     "runs %s, which cannot gain its privilege in the sandbox",
		replacement: `add capabilities = ["net_raw"] to the script's program block in agent.hcl`,
		costly:      (*reading).decidesCheck,
	},
	{
		match:       programIf(func(_ *reading, s step) bool { return s.is(mailers) }),
		problem:     "sends mail with %s, and local delivery fails in the sandbox",
		replacement: "send it over SMTP, for example with curl smtp://localhost",
	},
	{
		match:       program(step.isPrivileged),
		problem:     "runs %s, which needs privileges that the sandbox denies",
		replacement: useSystemdRun,
		costly:      (*reading).decidesCheck,
	},
	{
		match: func(_ *reading, s step) string {
			return find(append(s.namedFiles(), s.writes), hiddenDevice.MatchString)
		},
		problem:     "uses %s, which the sandbox hides",
		replacement: "log with logger; otherwise, " + useSystemdRun,
		costly:      (*reading).decidesCheck,
	},
	{
		match: programIf(func(_ *reading, s step) bool {
			return s.is("nginx openresty") && s.onlyManagesDaemon() && !s.has("-v -V")
		}),
		problem:     "runs %s, which may be unable to open its logs in the sandbox",
		replacement: useSystemdRun,
		costly:      func(r *reading, s step) bool { return r.decidesCheck(s) && r.host.deniesRoot(nginxLog, mayWrite) },
	},
	{
		match:       func(_ *reading, s step) string { return when(s.background, "a background job") },
		problem:     "starts %s, which the agent kills when the script exits",
		replacement: "wait for it, or start it with systemd-run",
	},
}

const (
	nginxLog      = "/var/log/nginx/error.log"
	useSystemdRun = "run the command through systemd-run --wait --pipe, as root"
	leaveSandbox  = `; or give the hook user = "root", fixed arguments and host_environment = true in agent.hcl`

	// A stopped keepalived stays out of the election until an operator starts it, whereas a failed check may pass again.
	preventFailback = "; the VIP can return once the check passes again, so a database also needs preempt = false"
)

var idiomsOfAllScripts = slices.Concat(keepalivedIdioms, durationIdioms)

// examine returns the first idiom that a step matches.
func (r *reading) examine(s step) (_ Finding, found bool) {
	if f, found := r.firstMatch(idiomsOfAllScripts, s); found || !r.isSandboxed(s) {
		return f, found
	}

	f, found := r.firstMatch(sandboxIdioms, s)
	if !r.isCheck() {
		f.Replacement += leaveSandbox
	}
	return f, found
}

func (r *reading) firstMatch(idioms []idiom, s step) (_ Finding, found bool) {
	for _, i := range idioms {
		subject := strings.ReplaceAll(i.match(r, s), unknown, "*")
		if subject == "" {
			continue
		}

		f := Finding{File: s.file, Line: s.line, Problem: fmt.Sprintf(i.problem, subject), Replacement: i.replacement}
		f.Costly = i.costly != nil && i.costly(r, s)
		if i.forHook != "" && !r.isCheck() {
			f.Replacement = i.forHook
		}
		return f, true
	}
	return Finding{}, false
}

func program(matches func(step) bool) func(*reading, step) string {
	return programIf(func(_ *reading, s step) bool { return matches(s) })
}

func programIf(matches func(*reading, step) bool) func(*reading, step) string {
	return func(r *reading, s step) string { return when(matches(r, s), first(s.words)+s.reads) }
}

func when(matches bool, subject string) string {
	if matches {
		return subject
	}
	return ""
}
