package sandbox

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// shellSignal is added by shells to the number of the signal that ended a command, to form their own exit status.
const shellSignal = 128

// remedy describes which limit a failed program exceeded, and how to raise it. It returns "" if that is unknown.
func (l Limits) remedy(exit *exec.ExitError, output string) string {
	status := exit.Sys().(syscall.WaitStatus)
	ended := func(s syscall.Signal) bool {
		wasSignaled := status.Signaled() && status.Signal() == s
		shellReportsSignal := status.Exited() && status.ExitStatus() == shellSignal+int(s)
		return wasSignaled || shellReportsSignal
	}

	switch {
	case ended(unix.SIGXCPU):
		return fmt.Sprintf("used more CPU time than the %s of scripts.cpu_time", l.CPUTime)
	case ended(unix.SIGXFSZ):
		return fmt.Sprintf("wrote a file of more than %d MiB", maxFile>>20)
	// In the other cases a system call fails, and only the program's output shows that.
	case contains(output, "cannot allocate memory", "out of memory", "memory exhausted", "memoryerror",
		"failed to allocate"):
		return fmt.Sprintf("scripts.memory allows %d MiB", l.Memory>>20)
	case contains(output, "cannot fork", "resource temporarily unavailable", "can't fork"):
		return fmt.Sprintf("scripts.processes allows %d for all scripts together", l.Processes)
	}
	return ""
}

// contains reports whether a text contains one of the words, which are in lower case.
func contains(text string, words ...string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// remedy describes which privilege a failed program lacked, and how to grant it. It returns "" if that is unknown.
func (s *Sandbox) remedy(r request, with rights, output string) string {
	isDenied := contains(output, "permission denied", "operation not permitted", "you must be root")
	isRootHook := r.isHook && with.isRoot() && with.capabilities == permittedCapabilities()

	switch {
	case isRootHook && !r.onHost && (isDenied || contains(output, "read-only file system")):
		return fmt.Sprintf("it may need to run outside the sandbox: host_environment = true in program %q in agent.hcl allows that, "+
			"with fixed arguments", r.Line[0])
	case contains(output, "read-only file system"):
		return "the agent's service cannot write there: add the directory to ReadWritePaths= with systemctl edit lvs-agent"
	case contains(output, "address family not supported"):
		return "the agent's service cannot use this socket family: add it to RestrictAddressFamilies= with systemctl edit lvs-agent"
	case contains(output, "no new privileges"):
		return "sudo cannot gain privileges there: " + s.grantLine(r, `user = "NAME"`)
	case !isDenied:
		return ""
	case deniedRootHome.MatchString(output) && !with.isRoot():
		// ProtectHome=read-only would not help, because /root has mode 0700.
		return "only root may enter /root: move the file"
	case deniedHome.MatchString(output):
		return "the agent's service cannot access home directories: move the file, or set ProtectHome=read-only with systemctl edit lvs-agent"
	case deniedMail.MatchString(output):
		return "mail programs cannot gain their privileges there: send the mail by SMTP, or use a webhook"
	}

	for _, needed := range neededCapabilities {
		if with.capabilities.has(needed.capability) || !needed.output.MatchString(output) {
			continue
		}

		// ping needs no capability if its group may send echo requests.
		isPing := needed.capability == unix.CAP_NET_RAW && pings.MatchString(output)
		if isPing && !with.isRoot() {
			return fmt.Sprintf("%s has to include the group %d", pingGroups, with.as.group())
		}
		more := with.capabilities | 1<<needed.capability
		return s.grantLine(r, "capabilities = "+hclList(more.names()))
	}

	if !with.isRoot() {
		return with.as.droppedGroups() + s.grantLine(r, `user = "NAME"`)
	}

	// File permissions cause EACCES. EPERM comes from another capability, or from the unit's system call filter.
	const files = 1 << unix.CAP_DAC_OVERRIDE
	if missing := files &^ permittedCapabilities(); missing != 0 && contains(output, "permission denied") {
		return "root is subject to file permissions there: to override them, " + capabilityAdvice(missing)
	}
	return ""
}

// These match failures that the unit's sandbox causes, regardless of file permissions.
var (
	deniedHome     = regexp.MustCompile(`(?im)(^|[^\w/.-])/(home|root|run/user)[/:'"].*permission denied`)
	deniedRootHome = regexp.MustCompile(`(?im)(^|[^\w/.-])/root[/:'"].*permission denied`)
	deniedMail     = regexp.MustCompile(`(?i)\b(exim4?|postdrop|sendmail)\b.*(permission denied|operation not permitted)`)
)

// droppedGroups begins a remedy with the groups that the user has after a login, but not in the sandbox. It returns "" if
// there are none.
func (a *account) droppedGroups() string {
	if a == nil {
		return ""
	}

	ids, _ := groupsOf(a.name, nil) // the rest of the remedy applies without them
	var dropped []string
	for _, id := range ids {
		if group, err := user.LookupGroupId(strconv.Itoa(id)); err == nil && id != a.group() {
			dropped = append(dropped, group.Name)
		}
	}
	if dropped == nil {
		return ""
	}
	return "it runs without the user's supplementary groups (" + strings.Join(dropped, ", ") + "), so it may need another user: "
}

// pings matches the error messages of ping, but not those of arping.
var pings = regexp.MustCompile(`\bping: `)

// neededCapabilities maps typical error messages to the capability that is missing.
var neededCapabilities = []struct {
	capability int
	output     *regexp.Regexp
}{
	{unix.CAP_KILL, regexp.MustCompile(`(?i)(\bp?kill|\(\d+\)).*operation not permitted`)},
	{unix.CAP_NET_RAW, regexp.MustCompile(`(?i)(ping|socket|tcpdump).*(operation not permitted|permission denied)`)},
	{unix.CAP_NET_ADMIN, regexp.MustCompile(
		`(?i)(rtnetlink|netlink|ipvs|iptables|ip6tables|nft|ipset|conntrack|sysctl|/proc/sys/net).*` +
			`(operation not permitted|permission denied)`)},
}

// grantLine returns the agent.hcl snippet that gives the program more privileges.
func (s *Sandbox) grantLine(r request, setting string) string {
	if r.Content != "" {
		return fmt.Sprintf("program \"FILE\" { %s } in agent.hcl grants that to a script in a file", setting)
	}
	if g, granted := s.grantOf(r.Line[0]); granted {
		return fmt.Sprintf("%s in program %q grants that: %s", setting, g.Program, g.Place)
	}
	return fmt.Sprintf("program %q { %s } in agent.hcl grants that", r.Line[0], setting)
}

func quoted(words []string) []string {
	all := make([]string, len(words))
	for i, word := range words {
		all[i] = fmt.Sprintf("%q", word)
	}
	return all
}

// group returns the user's group.
func (a *account) group() int {
	if a == nil {
		return os.Getegid()
	}
	return int(a.gid)
}
