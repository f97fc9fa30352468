package servicetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// shutdownUnitState prints, for example, "enabled active".
const shutdownUnitState = "echo $(systemctl is-enabled lvs-agent-shutdown) $(systemctl is-active lvs-agent-shutdown)"

// installAtBoot delays multi-user.target, as cloud-init does on some systems.
const installAtBoot = `[Service]
Type=oneshot
ExecStart=dpkg --install /root/new.deb
ExecStart=sh -c 'until [ -e /run/continue ]; do sleep 0.1; done'

[Install]
WantedBy=multi-user.target
`

// restartOnConsole prints what a restart of the unit writes to the console.
const restartOnConsole = `script /dev/null --quiet --command 'echo TTYPath=$(tty) >>/etc/systemd/journald.conf
	systemctl restart systemd-journald; systemctl restart lvs-agent-shutdown; journalctl --sync; sleep 1'`

func TestPackageManagesTheShutdownUnit(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	ctx, n := t.Context(), stacks.MustSite(t, 1).Directors[0]
	must(t,
		n.CopyFile(ctx, releasedPackage(t), "/root/old.deb"),
		n.CopyFile(ctx, packageWith(t, "1.0.0", "", ""), "/root/new.deb"))

	awaitState := func(want string) {
		t.Helper()
		must(t, lab.Await(ctx, func() error { return n.Run(ctx, fmt.Sprintf(`set -x; [ "$(%s)" = %q ]`, shutdownUnitState, want)) }))
	}

	const install = "; dpkg --install /root/new.deb"
	for _, step := range []struct{ script, want string }{
		{"dpkg --install /root/old.deb; lvs-agent init --address 192.0.2.11 --start" + install, "enabled active"},
		{restartOnConsole + " | grep 'not shutting down'", "enabled active"},
		{"dpkg --remove lvs-agent" + install, "enabled active"},
		{"systemctl mask --now lvs-agent-shutdown" + install, "masked inactive"},
		{"systemctl unmask lvs-agent-shutdown; systemctl disable lvs-agent-shutdown" + install, "disabled inactive"},
		{"systemctl enable lvs-agent-shutdown" + install, "enabled active"},
	} {
		must(t, n.Run(ctx, step.script))
		awaitState(step.want)
	}

	left, err := n.Output(ctx, "dpkg --purge lvs-agent; find /etc/systemd /var/lib/systemd -name 'lvs-*'; systemctl list-units 'lvs-*'")
	if err != nil || strings.Contains(left, "lvs-agent-shutdown") {
		t.Errorf("the purge has left the unit: %v\n%s", err, left)
	}

	must(t, n.WriteFile(ctx, "/etc/systemd/system/install.service", installAtBoot), n.ShutDown(ctx, "systemctl enable install; reboot"), n.Boot(ctx))
	awaitState("enabled inactive")
	must(t, n.Run(ctx, "touch /run/continue"))
	awaitState("enabled active")
}
