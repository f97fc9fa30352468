package proxy

import (
	"errors"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// hostHook has no shebang. The sandbox would not let it write to /etc.
const hostHook = `case $1 in
daemon) (while echo alive; do touch /run/alive; sleep 0.2; done) &
        echo "$2 $LVS_TO$(cat)" >>/etc/hook-daemon; exit 3 ;;
hang)   setsid -f sleep 4321; echo waiting; sleep 4321 ;;
stop)   echo stopped >>/var/hook-stop; cp /var/hook-stop /etc; exit 0 ;;
check)  touch /etc/hook-check; setsid -f tail -f /dev/null; sleep 0.1 ;;
esac
`

const grantHostHook = `chmod 755 /etc/hook
cat >>/etc/lvs-agent/agent.hcl <<'END'
program "/etc/hook" {
  user             = "root"
  host_environment = true
  allow { arguments = ["daemon", "$PATH %n ;"] }
  allow { arguments = ["hang"] }
  allow { arguments = ["stop"] }
  allow { arguments = ["check"] }
}
END
systemctl reload lvs-agent`

const hostHooks = `
  notify = {
    daemon = { command = ["/etc/hook", "daemon", "$PATH %n ;"], states = ["active"], repeat = "1h" }
    hang   = { command = ["/etc/hook", "hang"], states = ["active"], repeat = "1h", timeout = "4s" }
    stop   = { command = ["/etc/hook", "stop"], states = ["initialize"] }
  }
}

resource "lvs_check_script" "starter" {
  name    = "starter"
  command = ["/etc/hook", "check"]
}
`

// testHostEnvironment adds hooks to a pair, and reboots its active director.
func testHostEnvironment(t *testing.T, stack stacks.Stack, s *stacks.Site, active *stacks.Node) {
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	await := func(script string) {
		t.Helper()
		must(lab.Await(ctx, func() error { return active.Run(ctx, script) }))
	}
	awaitStatus := func(pattern string) {
		t.Helper()
		await(`status=$(lvs-agent status || true); echo "$status"; echo "$status" | tr -s '\n ' ' ' | grep "` + pattern + `"`)
	}

	must(s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(n.WriteFile(ctx, "/etc/hook", hostHook), n.Run(ctx, grantHostHook))
	}))
	must(active.Run(ctx, "lvs-agent upgrade"))
	_, err := s.Apply(ctx, strings.TrimSuffix(stack.Configuration, "}\n")+hostHooks)
	must(err)

	awaitStatus("exit status 3.* (run as root, in the host's environment)")
	awaitStatus("timed out after 4s: waiting (run as root, in the host's environment)")
	awaitStatus("starts tail, which the agent kills")
	must(active.Run(ctx, `test "$(cat /etc/hook-daemon)" = '$PATH %n ; active'; test ! -e /etc/hook-check; ! pgrep -fx 'sleep 4321'`))
	await(`test -z "$(systemctl list-units --no-legend 'lvs-hook-*')"`)

	// If systemd fails, the stop hook runs once, in the sandbox. The daemon outlives the agent.
	must(active.Run(ctx, `mv /usr/bin/systemd-run /root; systemctl stop lvs-agent; mv /root/systemd-run /usr/bin
test "$(cat /var/hook-stop)" = stopped; test ! -e /etc/hook-stop; rm /var/hook-stop /run/alive`))
	await("test -e /run/alive; journalctl -u lvs-agent | grep 'despite host_environment'")

	must(active.Run(ctx, `sed -i '/^hang/d' /etc/hook; systemctl start lvs-agent`))
	await("journalctl _PID=$(systemctl show -P MainPID lvs-agent) | grep -E 'to=(backup|active)'")
	must(active.ShutDown(ctx, "systemctl disable lvs-agent; poweroff"))
	must(active.Boot(ctx))
	must(active.Run(ctx, `test "$(cat /etc/hook-stop)" = stopped; cmp /etc/hook-stop /var/hook-stop`))
}
