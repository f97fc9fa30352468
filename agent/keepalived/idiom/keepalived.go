package idiom

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// keepalivedProcess matches the program, and the patterns with which scripts search for it.
	keepalivedProcess = regexp.MustCompile(`(?i)(^/?|bin/|[|^(])\[?k\]?eepaliv(e|ed|e\[d\])?($|[ |$)/])`)
	// keepalivedService matches units and containers, but not companions such as keepalived-exporter.
	keepalivedService = regexp.MustCompile(`(^|[-_=])keepalived([-_]?[0-9]+|[-_](master|backup)|@.*)?$`)
	// keepalivedState matches the files and the names in D-Bus and SNMP that only a running keepalived provides.
	keepalivedState = regexp.MustCompile(`/(keepalived|run/keepalived/?\*|(keepalived_)?(vrrp|checkers))\.pid$|` +
		`/tmp/keepalived\.(data|stats|json)$|^org\.keepalived\.|^KEEPALIVED-MIB`)
	// keepalivedLog matches the patterns with which scripts find the state in a log.
	keepalivedLog = regexp.MustCompile(`Keepalived_vrrp|(MASTER|BACKUP|FAULT) STATE`)
	// harmlessSignal matches the signals that query keepalived, and reloadSignal the one that reloads it.
	harmlessSignal = regexp.MustCompile(`(?i)^(-|--signal=)?(0|10|12|(SIG)?(USR[12]|RTMIN.*))$`)
	reloadSignal   = regexp.MustCompile(`(?i)^(-|--signal=)?(1|(SIG)?HUP)$`)
)

func (s step) hasMatch(pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(s.arguments(), pattern.MatchString)
}

// controlsKeepalived reports whether a service manager applies one of the verbs to keepalived.
func (s step) controlsKeepalived(verbs string) bool {
	c := s.control()
	return among(c.verb, verbs) && (slices.ContainsFunc(c.services, keepalivedService.MatchString) || s.has(keepalivedPID))
}

func (s step) killsKeepalived() bool {
	kills := s.is("kill killall pkill killproc") || s.is("start-stop-daemon") && s.has("--stop -K")
	return kills && (s.has(keepalivedPID) || s.hasMatch(keepalivedProcess) || s.hasMatch(keepalivedState))
}

func (s step) signalsKeepalived() bool { return s.killsKeepalived() || s.controlsKeepalived("kill") }

func (s step) stopsKeepalived() bool {
	terminates := s.signalsKeepalived() && !s.hasMatch(harmlessSignal) && !s.hasMatch(reloadSignal)
	disables := s.controlsKeepalived("disable mask") && s.has("--now")
	c := s.control()
	mayStop := c.verb == "" && slices.Contains(c.services, "keepalived") && slices.ContainsFunc(c.services, isUnknown)
	return terminates || mayStop || disables || s.controlsKeepalived("stop rm down pause try-restart condrestart")
}

// failsWithoutKeepalived reports whether the script fails after a stop that finds no keepalived. A kill then fails, whereas a
// service manager succeeds.
func (s step) failsWithoutKeepalived() bool {
	if s.killsKeepalived() {
		return s.after.ifFailed
	}
	return s.after.ifPassed
}

func (s step) startsKeepalived() bool {
	onlyPrints := s.has("-v --version -t --config-test") || strings.HasPrefix(first(s.arguments()), "--signum")
	runsIt := s.is("keepalived") && s.control().verb == "" && !onlyPrints
	return runsIt || s.controlsKeepalived(startVerbs+" enable")
}

func (s step) reloadsKeepalived() bool {
	return s.controlsKeepalived("reload force-reload") || s.signalsKeepalived() && s.hasMatch(reloadSignal)
}

func (s step) queriesKeepalived() bool {
	searches := s.searchesProcesses() && s.hasMatch(keepalivedProcess)
	readsJournal := s.is("journalctl") && s.has("keepalived keepalived.service Keepalived_vrrp")
	filtersLog := s.isFilter() && s.hasMatch(keepalivedLog)
	readsState := !s.is("rm") && slices.ContainsFunc(s.namedFiles(), keepalivedState.MatchString)
	probes := s.signalsKeepalived() && s.hasMatch(harmlessSignal)
	return searches || readsJournal || filtersLog || readsState || probes || s.controlsKeepalived(queryVerbs)
}

func (s step) changesIPVS() bool {
	return s.is("ipvsadm") && s.has("-A -E -D -C -R -a -e -d --clear --add-server --edit-server --delete-server")
}

func (s step) removesAddress() bool {
	return s.is("ip") && s.has("a addr address") && s.has("del delete flush")
}

func isKeepalivedConfiguration(file string) bool {
	isIncluded := strings.Contains(file, "/keepalived/") && strings.HasSuffix(path.Dir(file), ".d") && path.Ext(file) == ".conf"
	return baseName(file) == "keepalived.conf" || isIncluded
}
