package idiom

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	// serviceManagers start a service outside the caller's process tree.
	serviceManagers = "systemctl service invoke-rc.d rc-service initctl supervisorctl monit sv snap docker docker-compose podman nerdctl"

	startVerbs = "start restart reload-or-restart up"
	queryVerbs = "status is-active is-failed is-enabled show inspect ps exec"
	allVerbs   = startVerbs + " " + queryVerbs + " stop kill rm down pause try-restart condrestart reload force-reload enable disable mask"

	daemons = `apache2 caddy chronyd coredns dhcpd dnsdist dnsmasq envoy etcd freeswitch gunicorn haproxy httpd kamailio keydb-server
		knotd kresd lighttpd mariadbd maxscale memcached mongod mongos mysqld mysqld_safe named nginx nsd ntpd openresty
		opensips openvpn pdns_recursor pdns_server pgbouncer pgpool php-fpm postgres proxysql rabbitmq-server redis-sentinel
		redis-server rpcbind slapd smbd squid sshd stunnel tengine traefik unbound uwsgi valkey-server varnishd vsftpd zabbix_proxy
		zabbix_server`
	// remoteControls ask a running daemon to start something.
	remoteControls = "crm gluster incus kubectl lxc machinectl pcs pct qm virsh"
	// utilities are never a service, whatever their arguments are.
	utilities = textPrograms + " " + mailers + " [ test awk sed grep egrep cat curl wget sleep touch tee date ip arping ping ps wc sh bash"
)

// control is a request to a service manager or an init script.
type control struct {
	verb     string
	services []string
}

func (s step) isInitScript() bool { return path.Base(path.Dir(s.absolute(first(s.words)))) == "init.d" }

// control returns the zero value for any other command.
func (s step) control() (c control) {
	switch {
	case s.isInitScript():
		c.services = []string{s.program()}
	case !s.is(serviceManagers):
		return c
	}

	for _, word := range s.operands() {
		if c.verb == "" && among(word, allVerbs) {
			c.verb = word
		} else {
			c.services = append(c.services, strings.TrimSuffix(word, ".service"))
		}
	}
	return c
}

// unitProcesses has the processes of the units that are not named after them.
var unitProcesses = map[string]string{
	"bind9": "named", "isc-dhcp-server": "dhcpd", "mariadb": "mysqld", "mysql": "mariadbd", "openresty": "nginx", "samba": "smbd",
}

// startedServices returns the services that a step starts in any way.
func (r *reading) startedServices(s step) []string {
	c := s.control()
	switch starts := among(c.verb, startVerbs); {
	case starts && s.is("docker docker-compose podman nerdctl"):
		return []string{unknown} // a container's name does not reveal its processes
	case starts:
		names := c.services
		for _, unit := range c.services {
			names = append(names, strings.Fields(unitProcesses[unit])...)
		}
		return names
	case r.startsDaemon(s):
		return []string{s.program()}
	}
	return nil
}

var launcher = regexp.MustCompile(`^(re)?start(up|[-_].*)?\.sh$|[-_]start\.sh$`)

// startsDaemon reports whether a step starts a service as a descendant of the script.
func (r *reading) startsDaemon(s step) bool {
	switch {
	case len(s.words) == 0 || s.followed || s.is(utilities) || s.is(serviceManagers) || s.is(remoteControls):
		return false
	case s.isInitScript():
		return s.has("start restart") && !r.defersToSystemd(s.absolute(s.words[0]))
	case s.is(daemons):
		return !s.onlyManagesDaemon()
	}

	isLauncher := s.is("daemon daemonize") || launcher.MatchString(s.program()) || s.is("screen tmux") && s.hasLetter("d")
	isToldToStart := s.has("start restart --start --daemon -daemon --daemonize --fork -detached")
	// A script that searches for a process, and also runs its program, is a watchdog.
	isWatched := r.watched[s.program()] && (s.background || !s.tested && !s.is(clients) && !s.onlyManagesDaemon())
	staysBehind := s.background && (s.detached || s.is("java") || r.watched[baseName(last(s.operands()))])
	return isLauncher || isToldToStart || isWatched || staysBehind || r.runsAsDaemon(s)
}

// runsAsDaemon reports whether the director has a daemon with the program and the operands of a step. That reveals a daemon
// whose name is in no list.
func (r *reading) runsAsDaemon(s step) bool {
	isPiped := slices.ContainsFunc(s.input, func(earlier step) bool { return len(earlier.words) > 0 })
	isQuery := s.depth == 0 || s.captured || isPiped || s.is(clients) || s.onlyManagesDaemon()
	if isQuery || r.host.Daemons == nil {
		return false
	}

	return slices.ContainsFunc(r.host.Daemons(), func(command []string) bool {
		isMissing := func(operand string) bool { return !slices.Contains(command, operand) }
		return baseName(first(command)) == s.program() && !slices.ContainsFunc(s.operands(), isMissing)
	})
}

// clients have the name by which scripts search for their servers.
const clients = "asterisk consul java mariadb mongo mysql node nomad perl php pihole python python3 ssh vault"

// onlyManagesDaemon reports whether a daemon's program tests its configuration, or signals a running instance.
func (s step) onlyManagesDaemon() bool {
	return s.has("-v -V -vv --version --test version validate status stop reload check") ||
		s.is("haproxy") && s.has("-c") ||
		s.is("nginx openresty tengine httpd apache2 sshd dhcpd") && s.has("-s -t -T -tq -qt") ||
		s.is("squid") && s.has("-k")
}

// defersToSystemd reports whether an init script uses the distribution's library, which calls systemctl instead. Most do.
func (r *reading) defersToSystemd(file string) bool {
	text, err := r.host.read(file)
	return err != nil || strings.Contains(text, "lsb/init-functions") || strings.Contains(text, "init.d/functions") ||
		strings.Contains(text, "init-d-script")
}

// searchesProcesses reports whether a step's operands select running processes.
func (s step) searchesProcesses() bool {
	listsProcesses := func(earlier step) bool { return earlier.is("ps pstree top systemctl docker") }
	filtersList := s.isFilter() && slices.ContainsFunc(s.input, listsProcesses)
	return filtersList || s.is("pidof pgrep ps") || s.is("killall pkill") && s.has("-0")
}

// isFilter reports whether a step selects the lines that match its operand.
func (s step) isFilter() bool { return s.is("grep egrep fgrep") && !s.hasLetter("v") || s.is("awk") }
