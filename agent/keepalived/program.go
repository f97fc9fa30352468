package keepalived

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// scriptsDir is the directory of the programs that an agent can run without a program block.
const scriptsDir = "/etc/lvs-agent/scripts"

// program is a keepalived command converted for the agent. One of process, command and shell is set.
type program struct {
	process spec.Processes
	// command keeps its original path, which agent.hcl must allow. A program without an absolute path must be copied to
	// scriptsDir.
	command []string
	from    string
	// ofSystem is set for a program such as curl or an interpreter, which agent.hcl allows only with these arguments.
	ofSystem bool
	// asRoot is set if the command uses sudo.
	asRoot bool
	// trimmed is set if shell syntax was removed from the line.
	trimmed bool
	// shell is a line that cannot run without a shell.
	shell string
}

func (p program) empty() bool { return p.process.Process == "" && len(p.command) == 0 && p.shell == "" }

// quiet matches shell syntax that only discards output or repeats the exit status.
var quiet = regexp.MustCompile(`\s*(&>|[12]?>>?)\s*(/dev/null|&1|&2)|\s*\|\|\s*exit\s+1\s*$|\s*&&\s*exit\s+0\s*$`)

// shellWords matches shell metacharacters.
var shellWords = regexp.MustCompile("[|&;<>`$*]")

// quoted matches the parts of a command line in which no character is special.
var quoted = regexp.MustCompile(`'[^']*'|"[^"]*"|\\.`)

// readProgram reads the command of a script or misc_path.
func readProgram(to remarkTarget, s *statement) program {
	if len(s.arguments()) > 1 {
		to.list().differ(s, "keepalived runs only the first word, because there are no quotes: the whole line is used here")
	}
	p := programOf(commandLine(s))
	p.report(to, s)
	return p
}

// report adds a TODO if the command is not the one that keepalived runs, and a note if it has a password.
func (p program) report(to remarkTarget, s *statement) {
	p.notePassword(to, s)
	if p.trimmed {
		to.list().differ(s, "its redirection or exit is removed: keepalived uses no shell, and passes those words as arguments")
	}
}

// programOf reads the command line of a script. keepalived splits it into words and starts it without a shell.
func programOf(line string) program {
	line = strings.TrimSpace(line)
	plain := line
	if shellWords.MatchString(quoted.ReplaceAllString(line, "")) {
		plain = strings.TrimSpace(quiet.ReplaceAllString(line, ""))
	}

	argv := commandWords(plain, false)
	if len(argv) == 0 {
		return program{}
	}
	if shellWords.MatchString(quoted.ReplaceAllString(plain, "")) {
		return program{shell: line}
	}

	if len(argv) == 3 && isShell(argv[0]) && argv[1] == "-c" {
		if inner := programOf(argv[2]); inner.process.Process != "" {
			return inner
		}
	}
	if process, ok := processOf(argv); ok {
		return program{process: process}
	}

	asRoot := len(argv) > 1 && path.Base(argv[0]) == "sudo" && path.IsAbs(argv[1])
	if asRoot {
		argv = argv[1:]
	}
	name := path.Base(argv[0])
	if name == "/" || name == "." {
		return program{shell: line}
	}

	p := program{command: slices.Clone(argv), from: argv[0], asRoot: asRoot, trimmed: plain != line}
	absoluteInterpreter := path.IsAbs(p.from) && isInterpreter(p.from)
	p.ofSystem = ofSystem(p.from) || absoluteInterpreter
	switch {
	case path.IsAbs(p.from):
		p.command[0] = path.Clean(p.from)
	case p.ofSystem && slices.Contains(sbinPrograms, name):
		p.command[0] = path.Join("/usr/sbin", name)
	case p.ofSystem:
		p.command[0] = path.Join("/usr/bin", name)
	default:
		p.command[0] = path.Join(scriptsDir, name)
	}
	return p
}

// sbinPrograms lists the programs that are assumed to be in /usr/sbin if a command has no path.
var sbinPrograms = []string{"arping", "conntrack", "conntrackd", "ethtool", "ifconfig", "ip", "ip6tables", "ipset", "ipvsadm", "iptables", "nft", "service", "sysctl"}

func isShell(name string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ash"}, path.Base(name))
}

// isInterpreter reports whether a program runs the script that its first argument names.
func isInterpreter(name string) bool {
	base := path.Base(name)
	return isShell(name) || strings.HasPrefix(base, "python") || slices.Contains([]string{"perl", "ruby", "php", "node"}, base)
}

// ofSystem reports whether a program belongs to the system, and so is not copied to scriptsDir.
func ofSystem(name string) bool {
	if !strings.Contains(name, "/") {
		return path.Ext(name) == ""
	}
	return slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}, path.Dir(path.Clean(name)))
}

// processOf returns the process that a command only looks for, such as killall -0 haproxy.
func processOf(argv []string) (spec.Processes, bool) {
	if len(argv) < 2 {
		return spec.Processes{}, false
	}

	name := argv[len(argv)-1]
	options := argv[1 : len(argv)-1]
	isOption := strings.HasPrefix(name, "-")
	isPattern := strings.ContainsAny(name, "^$.*[(\\|+?")
	isRelativePath := strings.Contains(name, "/") && !path.IsAbs(name)
	if isOption || isPattern || isRelativePath {
		return spec.Processes{}, false
	}

	tool := path.Base(argv[0])
	matchesSubstrings := tool == "pgrep" || tool == "pkill"
	if matchesSubstrings && !slices.Contains(options, "-x") {
		return spec.Processes{}, false
	}

	var allowed []string
	switch tool {
	case "killall", "pkill":
		if !slices.Contains(options, "-0") {
			return spec.Processes{}, false
		}
		allowed = []string{"-0", "-x", "-q", "-e"}
	case "pidof":
		allowed = []string{"-s", "-q", "-x"}
	case "pgrep":
		allowed = []string{"-x"}
	default:
		return spec.Processes{}, false
	}

	for _, option := range options {
		if !slices.Contains(allowed, option) {
			return spec.Processes{}, false
		}
	}
	return spec.Processes{Process: name}, true
}

// needsShell is the remark for a command that is omitted because it needs a shell.
const needsShell = "it needs a shell: write a script for it in " + scriptsDir

// forEachServer replaces the real server's address and port in the arguments with ${address} and ${port}, so that one script
// checks all servers. A number is treated as the port only if the address appears too.
func forEachServer(command []string, r *server) []string {
	after := `($|[^0-9A-Za-z.])`
	if r.address.Is6() {
		after = `($|[^0-9A-Za-z.:])`
	}
	address := regexp.MustCompile(`(^|[^0-9A-Za-z.:])` + regexp.QuoteMeta(r.address.String()) + after)
	port := regexp.MustCompile(fmt.Sprintf(`(^|[:=])%d($|/)`, r.port))

	line, named := slices.Clone(command), false
	for i, arg := range line[1:] {
		line[i+1] = address.ReplaceAllString(arg, "${1}$${address}${2}")
		named = named || line[i+1] != arg
	}
	for i, arg := range line[1:] {
		if named && r.port != 0 {
			line[i+1] = port.ReplaceAllString(arg, "${1}$${port}${2}")
		}
	}
	return line
}
