package idiom

import (
	"os"
	"os/user"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	// textPrograms do not open their arguments.
	textPrograms = "echo printf logger : true dirname basename which type"
	mailers      = "mail mailx s-nail sendmail mutt exim exim4 postdrop"
	// privileged programs need devices, system calls or capabilities that the unit denies.
	//nolint:misspell // the names of programs
	privileged = `at chattr chgrp chown chroot crontab dmesg drbdadm drbdsetup exportfs hwclock insmod ipmitool lvchange lvs modprobe
		nsenter ntpdate podman rmmod smartctl swapon umount unshare vgchange wall zfs zpool`
)

// unixAddress matches a socket as socat and URLs write it.
var unixAddress = regexp.MustCompile(`(?i)^unix(?:-connect|-client)?:/*(/[^,]+)`)

// namedFiles returns the words of a step that may be files that it runs or opens.
func (s step) namedFiles() []string {
	_, isWrapper := wrappers[s.program()]
	switch {
	case s.reads != "":
		return []string{s.reads}
	case len(s.words) == 0 || s.is(textPrograms) || s.is(serviceManagers) || s.searchesProcesses():
		return nil
	case isWrapper:
		return []string{s.valueOf("-i")} // ssh's key; the command is a step of its own
	}

	var all []string
	for _, word := range append(slices.Clone(s.words), s.credentials) {
		if socket := unixAddress.FindStringSubmatch(word); socket != nil {
			word = socket[1]
		}
		if _, value, assigns := strings.Cut(word, "="); assigns {
			word = value
		}
		if isCode := strings.ContainsAny(word, " \n"); !isCode {
			all = append(all, word)
		}
	}
	return all
}

// writtenFiles returns the files that a step creates, changes or removes.
func (s step) writtenFiles() (all []string) {
	switch operands := s.operands(); {
	case s.writes != "":
		all = []string{s.writes}
	case s.is("touch tee rm rmdir mkdir mv truncate unlink mktemp mkfifo"):
		all = operands
	case s.is("chmod"), s.is("sed perl") && (s.hasLetter("i") || s.has("--in-place")):
		all = rest(operands)
	case s.is("cp ln install rsync scp"):
		all = []string{last(operands)}
		if strings.HasSuffix(all[0], "/") {
			all[0] += baseName(first(operands))
		}
	case s.is("curl wget"):
		all = []string{s.valueOf("-o -so -O -qO --output")}
	case s.is("dd"):
		for _, operand := range operands {
			if file, isOutput := strings.CutPrefix(operand, "of="); isOutput {
				all = append(all, file)
			}
		}
	}

	for i, file := range all {
		all[i] = s.absolute(file)
	}
	return all
}

// find returns the first file that matches, or "".
func find(files []string, matches func(string) bool) string {
	if i := slices.IndexFunc(files, matches); i >= 0 {
		return files[i]
	}
	return ""
}

func (r *reading) hiddenFile(s step) string {
	files := slices.Concat(s.namedFiles(), s.writtenFiles(), []string{s.executable})
	for i, file := range files {
		files[i] = r.host.resolve(file)
	}
	return find(files, r.host.hides)
}

func (r *reading) readOnlyFile(s step) string { return find(s.writtenFiles(), r.host.isReadOnly) }

// forbiddenFile returns a file that root could use under keepalived only by overriding its permissions.
func (r *reading) forbiddenFile(s step) string {
	if r.User != "root" || s.switched {
		return ""
	}
	if file := find(s.writtenFiles(), func(file string) bool { return r.host.deniesRoot(file, mayWrite) }); file != "" {
		return file
	}

	return find(append(s.namedFiles(), strings.Fields(controlFiles[s.program()])...), func(file string) bool {
		if onlyLooks := s.is("[ test stat"); onlyLooks {
			return r.host.deniesRoot(path.Dir(file), maySearch)
		}
		return r.host.deniesRoot(file, mayRead)
	})
}

// controlFiles are the keys and sockets that a daemon's client uses by default, and that the daemon's user may own.
var controlFiles = map[string]string{
	"asterisk":        "/run/asterisk/asterisk.ctl",
	"birdc":           "/run/bird/bird.ctl",
	"kamcmd":          "/run/kamailio/kamailio_ctl",
	"pdns_control":    "/run/pdns/pdns.controlsocket",
	"rec_control":     "/run/pdns-recursor/pdns_recursor.controlsocket",
	"rndc":            "/etc/bind/rndc.key /etc/rndc.key",
	"unbound-control": "/run/unbound.ctl /etc/unbound/unbound_control.key",
	"vtysh":           "/run/frr/zebra.vty",
}

// dotFile is where a program looks for credentials in the home directory, unless one of the variables is set.
type dotFile struct{ name, variables string }

var dotFiles = map[string]dotFile{
	"aws":           {".aws", "AWS_SHARED_CREDENTIALS_FILE AWS_CONFIG_FILE AWS_ACCESS_KEY_ID"},
	"az":            {".azure", "AZURE_CONFIG_DIR"},
	"doctl":         {".config/doctl", "DIGITALOCEAN_ACCESS_TOKEN"},
	"gcloud":        {".config/gcloud", "CLOUDSDK_CONFIG"},
	"hcloud":        {".config/hcloud", "HCLOUD_TOKEN"},
	"kubectl":       {".kube", "KUBECONFIG"},
	"mariadb":       {".my.cnf", "MYSQL_PWD"},
	"mariadb-admin": {".my.cnf", "MYSQL_PWD"},
	"msmtp":         {".msmtprc", ""},
	"mysql":         {".my.cnf", "MYSQL_PWD"},
	"mysqladmin":    {".my.cnf", "MYSQL_PWD"},
	"oci":           {".oci", "OCI_CLI_CONFIG_FILE"},
	"openstack":     {".config/openstack", "OS_CLIENT_CONFIG_FILE OS_AUTH_URL"},
	"psql":          {".pgpass", "PGPASSFILE PGPASSWORD"},
	"scp":           {".ssh", ""},
	"ssh":           {".ssh", ""},
}

// ownCredentials matches the options that make a dot file unnecessary.
var ownCredentials = regexp.MustCompile(`^(--defaults-|--kubeconfig|--password=|-p.|-i$)`)

// hiddenCredentials returns a file in the home directory that a program reads by default.
func (r *reading) hiddenCredentials(s step) string {
	name := dotFiles[s.program()].name
	hasOwn := s.credentials != "" || s.hasMatch(ownCredentials)
	if name == "" || hasOwn || s.switched || !r.host.isDirector() {
		return ""
	}
	account, err := user.Lookup(r.User)
	if err != nil {
		return ""
	}

	file := path.Join(account.HomeDir, name)
	if _, err := os.Stat(file); err != nil || !r.host.hides(file) {
		return ""
	}
	return file
}

var (
	// socketWords matches what a filter can find in a list of sockets that lacks the programs.
	socketWords = regexp.MustCompile(`(?i)listen|estab(lished)?|unconn|tcp|udp|\$\w+|\[:\w+:\]|\{.*\}`)
	programName = regexp.MustCompile(`[a-z]{3}`)
)

// needsSocketOwners reports whether a step depends on /proc/PID/fd of other processes, which requires CAP_SYS_PTRACE.
func (r *reading) needsSocketOwners(s step) bool {
	if !r.losesPtrace() {
		return false
	}

	listsOwners := func(earlier step) bool { return earlier.is("netstat ss") && earlier.hasLetter("p") }
	selectsProgram := s.isFilter() && programName.MatchString(socketWords.ReplaceAllString(first(s.operands()), ""))
	return s.is("lsof fuser") || selectsProgram && slices.ContainsFunc(s.input, listsOwners)
}

// needsExecutables reports whether a step depends on /proc/PID/exe, which has the same protection. pidof also accepts the path
// in a command line, unless the daemon has overwritten it.
func (r *reading) needsExecutables(s step) bool {
	file := last(s.operands())
	comparesFiles := s.is("killall") || s.is("pidof") && among(baseName(file), "nginx openresty sshd")
	return comparesFiles && path.IsAbs(file) && r.losesPtrace()
}

func (r *reading) losesPtrace() bool {
	return r.User == "root" && !r.host.hasCapability("cap_sys_ptrace")
}

// needsRawSockets reports whether a step relies on the file capability of its program. The agent lets its default user ping.
func (r *reading) needsRawSockets(s step) bool {
	if r.User == "root" || r.User == "" || r.RawSockets {
		return false
	}
	return s.is("arping check_icmp") || s.is("ping ping4 ping6 fping") && !r.host.allowsPing(r.User)
}

func (s step) isPrivileged() bool {
	changesHost := s.is("mount hostname") && len(s.operands()) > 0 && !s.tested
	entersNamespace := s.is("ip") && s.has("netns -n -netns")
	return s.is(privileged) || changesHost || entersNamespace
}

var hiddenDevice = regexp.MustCompile(`^/(dev/(console|kmsg|watchdog|tty\w|[sv]d[a-z]|nvme|drbd|mapper)|proc/(1|\$[^$/]+)/(fd|exe))`)
