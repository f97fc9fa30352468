package idiom

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	rootCheck = Script{Role: Check, Account: Account{User: "root", HostEnvironment: true}}
	weakCheck = Script{Role: WeakCheck, Account: Account{User: "root"}}
	userCheck = Script{Role: Check, Account: Account{User: "app"}}
	rootHook  = Script{Role: Hook, Account: Account{User: "root", HostEnvironment: true}}
	userHook  = Script{Role: Hook, Account: Account{User: "app"}}
	faultHook = Script{Role: BackupHook, Account: rootHook.Account}
	stopHook  = Script{Role: StopHook, Account: rootHook.Account}
)

// read examines text as /etc/keepalived/main.sh, with the argument "check".
func read(t *testing.T, as Script, text string) []Finding {
	t.Helper()
	dir := t.TempDir()
	for name, content := range map[string]string{
		"main.sh": text, "lib.sh": "\nresign() { systemctl stop keepalived; }", "stop.sh": "service $1 stop; exit 1",
		"probe": "#!/usr/bin/env python3", "legacy": "#!/bin/sh\n/opt/legacyd",
		"stop.py": "# pkill keepalived\nprint('service down, stop keepalived')\nrun(['systemctl', 'stop', 'keepalived'])",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	as.Command = []string{"/etc/keepalived/main.sh", "check"}
	if !strings.HasPrefix(text, "#!") {
		as.Command = append([]string{"/bin/sh"}, as.Command...)
	}
	return Host{Copies: func(file string) []string { return []string{filepath.Join(dir, baseName(file))} }}.Read(as).Findings
}

func TestIdioms(t *testing.T) {
	t.Parallel()
	const costly, harmless = true, false
	for _, c := range []struct {
		as      Script
		want    string
		costly  bool
		scripts []string
	}{
		{rootCheck, "", harmless, []string{
			"# killall keepalived \xb9\xd8\necho 'systemctl stop keepalived' /root/x; logger -t keepalived start",
			"cat <<E\nkillall keepalived\nE", "unused() { pkill keepalived; }", "f() { f; f; }; f",
			"case $1 in check) pidof nginx;; *) pkill keepalived;; esac",
			"pidof nginx || systemctl restart nginx || service nginx start || /etc/init.d/nginx start || docker start nginx",
			"haproxy -c -f /etc/haproxy/haproxy.cfg", "systemd-run /usr/sbin/nginx", "command -v nginx",
			"ps ax | grep nginx | grep -v keepalived", "date >>/var/log/keepalived.log 2>&1", "cp /etc/hosts /tmp/",
			"kill $(cat /etc/keepalived/app.pid)", "systemctl restart keepalived-exporter", "curl a & curl b & wait",
			"netstat -lntp | grep LISTEN | grep :80 | awk '{print $4}'", "pgrep mysql && mysql -e 'select 1'", ". /etc/profile",
			"PATH=/bin:~/bin", "virsh start app", "pidof consul && consul members", "ping -c1 a", "sleep 600", `t=$(mktemp); trap 'rm $t' EXIT; test -s $t`,
		}},
		{rootCheck, "stops keepalived", costly, []string{
			"pidof nginx || systemctl stop keepalived.service", "/sbin/service keepalived stop", "/etc/rc.d/init.d/keepalived stop",
			"sh /etc/init.d/keepalived stop", "systemctl disable --now keepalived", "docker stop lb_keepalived_1", "service keepalived $2",
			"killall -9 keepalived; exit 0", "pkill keepalived || true", "pkill keepalived && exit 1; echo",
			"kill `pidof keepalived`; date", "p=$(</run/keepalived.pid); kill -TERM $p; date",
			"ps -ef | grep [k]eepalived | awk '{print $2}' | xargs -r kill -9", "ps ax | awk '/keepalived/{print $1}' | xargs kill",
			"for p in $(pgrep keepalived); do kill $p; done", "pgrep keepalived | while read p; do kill $p; done",
			"sudo -n timeout -s 9 5 nohup systemctl stop keepalived", `c="$(which systemctl) stop"; $c ${unit:-keepalived}`,
			`run() { "$@"; }; run service keepalived stop`, `bash -ec "A=1; service keepalived stop"`, `c='service keepalived stop'; eval "$c"`,
			`u=(nginx keepalived); for s in "${u[@]}"; do systemctl stop $s; done`, "/opt/stop.sh keepalived; exit 0",
			"(service keepalived stop; exit 1); date", "service keepalived stop; [ -f /x ] && exit 0; exit 1",
			"if [`ps -C nginx | wc -l` -eq 0];then\r\n service keepalived stop\r\nfi", "ssh -p 22 d2 'pkill keepalived'",
			"read -r p </run/keepalived.pid; kill $p; date", "while read p; do kill $p; done < <(pgrep keepalived)",
			"kill $(cat /var/run/keepalived/*.pid); date", `python3 -c "import os; os.system('service keepalived stop')"`,
			"#!/usr/bin/perl\nsystem(\"killall -9 keepalived\");", "if {{ down }}; then (\n/etc/init.d/keepalived stop\nfi",
		}},
		{rootCheck, "stops keepalived", harmless, []string{
			"if ! pidof nginx; then systemctl stop keepalived; logger down; exit 1; fi; exit 0",
			"if ! pidof nginx; then killall keepalived; fi", "kill $(pidof keepalived); exit 2", "/opt/stop.sh keepalived",
			"die() { exit 1; }; service keepalived stop; die", "f() { service keepalived stop; return 1; }; f; exit $?",
		}},
		{rootCheck, "/etc/keepalived/lib.sh:2 stops", costly, []string{`. "$(cd "$(dirname "$0")" && pwd)/lib.sh"; resign`}},
		{rootCheck, "/opt/stop.py:3 stops", costly, []string{"python3 /opt/stop.py"}},
		{rootCheck, "preempt = false", costly, []string{"systemctl stop keepalived", "systemctl start keepalived"}},
		{weakCheck, "preempt = false", costly, []string{"killall keepalived"}},
		{rootHook, "preempt = false", costly, []string{"killall keepalived"}},
		{userCheck, "only root may enter /root", costly, []string{"grep -q a /root/x"}},
		{weakCheck, "without a weight", costly, []string{"killall keepalived; exit 1"}},
		{rootHook, "main.sh:2 stops", costly, []string{"\npkill keepalived; exit 1", "\nsh -c 'pkill keepalived'"}},
		{rootHook, "stops", harmless, []string{
			"case $3 in FAULT) pkill keepalived;; esac", `if [ "$3" = "FAULT" ] || [[ $3 == BACKUP ]]; then pkill keepalived; fi`,
		}},
		{rootHook, "stops", costly, []string{
			"if [ $3 != FAULT ]; then pkill keepalived; fi", "if [ $3 = FAULT -o -e /a ]; then pkill keepalived; fi",
			"if [ $3 = FAULT ]; then date; else pkill keepalived; fi",
		}},
		{rootHook, "at its timeout", costly, []string{"nginx -g 'daemon off;'", "exec haproxy -db", "pgrep -f app || java -jar /opt/app-1.2.jar"}},
		{rootHook, "at its timeout", harmless, []string{"while :; do date; sleep 1; done", "sleep 10m", "tail -f /a", "java -jar /opt/a.jar"}},
		{rootHook, "begins to stop", harmless, []string{"case $3 in STOP) sleep 5;; esac"}},
		{stopHook, "begins to stop", harmless, []string{"sleep 30; date"}},
		{stopHook, "", harmless, []string{"sleep 1", "sleep 30 &", "while true; do date && break; done", "nginx -g 'daemon off;' &"}},
		{rootCheck, "in a trap", harmless, []string{"mkdir /run/l || exit 0; trap 'rmdir /run/l' EXIT"}},
		{rootCheck, "cannot start", costly, []string{"#!/bin/sh\r\ntrue\r\n"}},
		{faultHook, "stops", harmless, []string{"pkill keepalived"}},
		{faultHook, "starts keepalived", costly, []string{"systemctl restart keepalived", "/usr/sbin/keepalived -D"}},
		{rootHook, "reloads", harmless, []string{"service keepalived reload", "pkill -HUP keepalived"}},
		{rootHook, "does not read", costly, []string{"cd /etc/keepalived; sed -i s/100/50/ keepalived.conf", "cp /a/keepalived.conf /etc/keepalived/"}},
		{rootCheck, "queries", costly, []string{"killall -0 keepalived", "systemctl -q is-active keepalived || exit 1", "[[ -f /run/keepalived.pid ]]"}},
		{rootCheck, "queries", costly, []string{"grep Keepalived_vrrp /var/log/messages | tail -1 | grep -q MASTER"}},
		{rootCheck, "directly", costly, []string{
			"/usr/local/nginx/sbin/nginx", "haproxy -D -f /etc/p.cfg", "pgrep -x appd || setsid -f appd 600", "nohup java -jar a.jar &",
			"pidof appd || /opt/appd -d", "apachectl -k start", "/opt/tomcat/bin/startup.sh", "su - pg -c 'pg_ctl start'", "/etc/init.d/legacy start",
		}},
		{rootCheck, "home directories", costly, []string{"/home/app/probe", "mysql --defaults-file=$HOME/c\n[ $? = 0 ]", ". ~/settings; true"}},
		{rootCheck, "home directories", costly, []string{"cd /home/app; ./probe", "~app/probe", "KUBECONFIG=/root/c kubectl get pods"}},
		{rootCheck, "home directories", harmless, []string{"export PATH=$PATH:/home/app/bin; tool"}},
		{rootCheck, "read-only", costly, []string{"set -e; date >/etc/x; true", "n=$(cat /etc/n); echo 1 >/etc/n; exit $n", "#!/bin/sh -e\ndate >/etc/x; true"}},
		{rootCheck, "read-only", harmless, []string{"date | tee -a /usr/local/log; pidof nginx", "date >/etc/x; exit 1", "touch /etc/x || true"}},
		{rootCheck, "behind a socket", costly, []string{"ss -lntp | grep -q nginx", "n=$(lsof -i:80 | wc -l)"}},
		{rootCheck, "needs privileges", costly, []string{"ip netns exec a true"}},
		{rootCheck, "the agent re", harmless, []string{"ipvsadm -d -t a -r b", "ip addr del $VIP dev eth0"}},
		{rootCheck, "executables", costly, []string{"pidof /usr/sbin/nginx"}},
		{userCheck, "cannot gain", costly, []string{"sudo ipvsadm -L", "ping -c1 192.0.2.1"}},
		{Script{Role: Check, Account: Account{User: "app", RawSockets: true}}, "", harmless, []string{"ping -c1 192.0.2.1"}},
		{userHook, "host_environment", harmless, []string{"echo | mail root", "(sleep 2; touch /run/x) &", "date >/etc/x", "date >/dev/console"}},
		{rootHook, "", harmless, []string{"echo | mail root; nginx; date >/etc/x; sudo /home/app/tool &"}},
		{rootHook, "was not read", harmless, []string{
			"#!/usr/bin/perl", "\x7fELF\x00", "if then (", "/opt/probe", "python3 /opt/a.py", "/opt/missing.sh", ". $X/a", "$0; $0; $0; $0",
			"for f in /opt/hooks/*; do $f; done", `eval "$(cat /opt/a)"`,
		}},
	} {
		for _, script := range c.scripts {
			var text string
			var isCostly bool
			for _, f := range read(t, c.as, script) {
				text += f.String() + "\n"
				isCostly = isCostly || f.Costly
			}
			if !strings.Contains(text, c.want) || (text == "") != (c.want == "") || isCostly != c.costly {
				t.Errorf("%q: want %q, costly %t; got costly %t:\n%s", script, c.want, c.costly, isCostly, text)
			}
		}
	}
}

func TestDirectorKnowsItsUnitAndPermissions(t *testing.T) {
	t.Parallel()
	locked := filepath.Join(t.TempDir(), "locked")
	if err := os.Mkdir(locked, 0o500); err != nil {
		t.Fatal(err)
	}

	script := rootCheck
	script.Command = []string{"/bin/sh", "-c", "cat /home/a; touch /etc/app/b; touch " + locked + "/c"}
	for unit, want := range map[string]int{"": 3, "ProtectHome=no\nReadWritePaths=-/etc/app\nAmbientCapabilities=cap_dac_override": 0} {
		if got := (Host{Unit: unit}).Read(script).Findings; len(got) != want {
			t.Errorf("with %q: want %d findings, got %q", unit, want, got)
		}
	}
}

func TestDirectorKnowsItsSocketsLinksAndDaemons(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	socket := filepath.Join(dir, "socket")
	if err := errors.Join(syscall.Mknod(socket, syscall.S_IFSOCK|0o400, 0), os.Symlink("/home", filepath.Join(dir, "link"))); err != nil {
		t.Fatal(err)
	}

	if err := os.Mkdir(filepath.Join(dir, "closed"), 0o600); err != nil {
		t.Fatal(err)
	}

	host := Host{Daemons: func() [][]string { return [][]string{{"/opt/appd", "-f", "-c", "/etc/app.conf"}} }}
	for text, want := range map[string]string{
		"echo | socat stdio unix-connect:" + socket + ",retry=1": "permissions also apply to root",
		"cat " + dir + "/closed/file":                            "needs the execute permission",
		"ls " + dir + "/link":                                    "hides home directories",
		"curl a || appd -c /etc/app.conf":                        "starts appd directly",
		"curl a || /opt/appd </dev/null":                         "starts /opt/appd directly",
		"appd ping; [ -n \"$(/opt/appd)\" ]":                     "",
	} {
		script := rootCheck
		script.Command = []string{"/bin/sh", "-c", text}
		found := host.Read(script).Findings
		if !strings.Contains(fmt.Sprint(found), want) || (len(found) == 0) != (want == "") {
			t.Errorf("%q: %q, want %q", text, found, want)
		}
	}
}

func TestWeightMustExceedTheGapBetweenPriorities(t *testing.T) {
	t.Parallel()
	v := spec.VRRPInstance{Priority: 100, Preempt: true}
	for weight, want := range map[int]Role{0: Check, -20: Check, 20: Check, -10: WeakCheck, 2: WeakCheck} {
		if got := TrackerRole(v, spec.Track{Weight: weight}, []int{90}); got != want {
			t.Errorf("weight %d: got role %d, want %d", weight, got, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(`f() { sudo -u a sh -c "kill $(pidof ${1:-a})" >/etc/x & }; for a in b; do case $a in b) f | xargs cp;; esac; done`)
	f.Fuzz(func(_ *testing.T, text string) {
		Host{Copies: func(string) []string { return nil }}.Read(Script{Command: []string{"sh", "-c", text}})
	})
}
