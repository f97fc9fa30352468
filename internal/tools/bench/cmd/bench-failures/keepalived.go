package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"text/template"
	"time"
)

// keepalived is Debian's keepalived, with the remedy for the row's failure.
type keepalived struct{}

// remedy is an addition to keepalived's configuration.
type remedy struct {
	noPreempt bool
	// hasty takes over after one missed advert. That is safe if the script keeps the backup in fault until it is needed.
	hasty bool
	// fileWeight makes the tracked file lower the priority instead of causing a fault.
	fileWeight int
	// script returns a shell script that runs every interval. The instance is in fault after it has failed fall times.
	script func(*node) string
	fall   int
}

var (
	// neverPreempt keeps the VIP from returning to a proxy that crashes.
	neverPreempt = remedy{noPreempt: true}

	// probeProxy notices a proxy that hangs, and lets the VIP return to a director that has failed over.
	probeProxy = remedy{fileWeight: -60, fall: 2, script: func(*node) string {
		return "curl -sf -m 0.9 --noproxy '*' -o /dev/null http://127.0.0.1/healthz"
	}}

	// probeRouter tolerates one lost packet.
	probeRouter = remedy{fall: 2, script: func(*node) string { return "timeout 0.2 arping -q -f -I eth0 " + routerAddress }}

	// probeVIP keeps the backup in fault while another host responds for the VIP.
	probeVIP = remedy{hasty: true, fall: 1, script: func(n *node) string {
		if n.index == d1 {
			return "true"
		}
		return fmt.Sprintf("! timeout 0.2 arping -q -f -I eth0 -s %s %s", nodeAddress(d2), vip)
	}}

	// compareTimelines passes on a primary, unless the other database was last seen as a primary on a later timeline.
	compareTimelines = remedy{hasty: true, fall: 1, script: func(n *node) string {
		return fmt.Sprintf(timelineScript, postgresProgram("psql"), nodeAddress(n.partner()), n.file(passedFile))
	}}
)

const timelineScript = `export PGSSLMODE=disable PGGSSENCMODE=disable
timeline() { timeout "$2" %[1]s -XAt -h "$1" -U lvs postgres -c 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)'; }
ours=$(timeline 127.0.0.1 2) || exit 1
seen=$(timeline %[2]s 0.5) && echo "$seen" >"$0.theirs"
read -r theirs <"$0.theirs" || theirs=0
[ $((0x$ours)) -ge $((0x$theirs)) ] || exit 1
[ -e %[3]s ] || : >%[3]s`

const (
	// stoppedFile contains 1 while the proxy is stopped, as its unit's ExecStopPost would write. Tracking it is as
	// immediate as vrrp_track_process, which does not work in a network namespace.
	stoppedFile = "stopped"
	// passedFile is created when the database's check first passes.
	passedFile = "passed"
)

var keepalivedConfig = template.Must(template.New("").Parse(`
global_defs {
  vrrp_version 3
  script_user root
}
track_file stopped {
  file {{.StoppedFile}}
  init_file 0
}
{{if .Script}}
vrrp_script remedy {
  script "/bin/sh {{.Script}}"
  interval 1
  timeout 3
  fall {{.Fall}}
  init_fail
}
{{end}}
vrrp_instance vip {
  interface eth0
  virtual_router_id 51
  priority {{.Priority}}
  {{if .NoPreempt}}nopreempt{{end}}
  {{if .Hasty}}down_timer_adverts 1{{end}}
  virtual_ipaddress {
    ` + vip + `/24
  }
  track_file {
    stopped weight {{.FileWeight}}
  }
  {{if .Script}}
  track_script {
    remedy
  }
  {{end}}
}
`))

func (keepalived) String() string                                { return "keepalived" }
func (keepalived) configure(context.Context, *site, *node) error { return nil }
func (keepalived) log(n *node) string                            { return n.keepalived.Log() }

func (keepalived) shutDown(_ context.Context, _ *site, n *node) error { return n.keepalived.Stop() }

func (keepalived) start(ctx context.Context, s *site, n *node) (err error) {
	settings := struct {
		StoppedFile, Script        string
		Fall, Priority, FileWeight int
		NoPreempt, Hasty           bool
	}{
		StoppedFile: n.file(stoppedFile), Fall: s.remedy.fall, Priority: s.priorities[n.index],
		NoPreempt: s.noPreempt || s.remedy.noPreempt, Hasty: s.remedy.hasty, FileWeight: s.remedy.fileWeight,
	}

	if s.remedy.script != nil {
		settings.Script = n.file("remedy.sh")
		if err := os.WriteFile(settings.Script, []byte(s.remedy.script(n)), 0o600); err != nil {
			return err
		}
	}

	var config strings.Builder
	if err := keepalivedConfig.Execute(&config, settings); err != nil {
		return err
	}
	if s.verbose {
		n.keepalived, err = n.Host.StartKeepalived(ctx, config.String(), "--vrrp")
	} else {
		n.keepalived, err = n.Host.StartSilentKeepalived(ctx, nil, config.String(), "--vrrp")
	}
	return err
}

// setFailover uses the tracked file, because keepalived has no command for it. The proxy keeps running.
func (keepalived) setFailover(_ context.Context, n *node, on bool) error {
	value := "0\n"
	if on {
		value = "1\n"
	}
	return os.WriteFile(n.file(stoppedFile), []byte(value), 0o600)
}

// verdict uses the times of files, because keepalived logs only whole seconds.
func (keepalived) verdict(n *node, since time.Time) time.Time {
	for _, name := range []string{stoppedFile, passedFile} {
		if info, err := os.Stat(n.file(name)); err == nil && info.ModTime().After(since) {
			return info.ModTime()
		}
	}
	return since
}
