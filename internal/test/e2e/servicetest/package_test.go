package servicetest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// builtPackage returns the agent's Debian package, made by `make packages`.
var builtPackage = sync.OnceValues(func() (string, error) {
	const dir = "bin/servicetest/packages"
	cmd := exec.Command("make", "-C", "../../../..", "packages", "PACKAGES="+dir, "PACKAGE_ARCHS="+runtime.GOARCH,
		"PACKAGE_FORMATS=deb", "PACKAGE_VERSION=1.0.0")
	// This replaces the flags of a make that runs the tests, and accepts the test's own Go even if it is unpatched.
	cmd.Env = append(os.Environ(), "MAKEFLAGS=GOTOOLCHAIN=local")
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("make the package: %w\n%s", err, output)
	}
	return filepath.Abs(filepath.Join("../../../..", dir, fmt.Sprintf("lvs-agent_1.0.0_%s.deb", runtime.GOARCH)))
})

// packageWith builds the agent's package with a version, and replaces old with text in its preinst.
func packageWith(t *testing.T, version, old, text string) (path string) {
	t.Helper()
	built, err := builtPackage()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files, path := filepath.Join(dir, "files"), filepath.Join(dir, "lvs-agent.deb")
	run := func(words ...string) {
		t.Helper()
		if output, err := exec.CommandContext(t.Context(), "dpkg-deb", words...).CombinedOutput(); err != nil {
			t.Fatalf("dpkg-deb %q: %v\n%s", words, err, output)
		}
	}
	run("--raw-extract", built, files)
	for name, words := range map[string][2]string{
		"control": {"Version: 1.0.0", "Version: " + version}, "preinst": {old, text},
	} {
		file := filepath.Join(files, "DEBIAN", name)
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(content, []byte(words[0])) {
			t.Fatalf("the package's %s does not have %q:\n%s", name, words[0], content)
		}
		if err := os.WriteFile(file, bytes.Replace(content, []byte(words[0]), []byte(words[1]), 1), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	run("--root-owner-group", "-Znone", "--build", files, path)
	return path
}

// upgradePackage returns an event that upgrades the agent of d1 with a package, as apt upgrade does. No advert is missed,
// and the kernel's table stays as it is.
func (p *pair) upgradePackage(version string) func(*testing.T) {
	return func(t *testing.T) {
		installFile(t, p.d1, packageWith(t, version, "", ""), "/root/lvs-agent.deb", 0o644)
		shell(t, p.d1, "rm /etc/lvs-agent/reader.pem") // the package issues it for a director that was set up without one
		p.adverts.reset()
		shell(t, p.d1, takeOver("DEBIAN_FRONTEND=noninteractive apt-get install --yes /root/lvs-agent.deb"))
		gap := p.adverts.longestGap()
		shell(t, p.d1, "runuser -u lvs-agent -- grep CERTIFICATE /etc/lvs-agent/reader.pem")
		t.Logf("the longest time between two adverts: %s", gap)
		if gap > 2*time.Second {
			t.Error("d1 has to send one every second")
		}
	}
}

// installUnderPolicy installs a package on a host whose policy-rc.d forbids restarts.
func (p *pair) installUnderPolicy(t *testing.T) {
	installFile(t, p.d1, packageWith(t, "1.0.1", "", ""), "/root/lvs-agent.deb", 0o644)
	output := shell(t, p.d1, `
		printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
		chmod +x /usr/sbin/policy-rc.d
		before=$(systemctl show --property=MainPID --value lvs-agent)
		dpkg --install /root/lvs-agent.deb 2>&1
		rm /usr/sbin/policy-rc.d
		[ "$(systemctl show --property=MainPID --value lvs-agent)" = "$before" ]`)
	if !strings.Contains(output, "run lvs-agent upgrade") {
		t.Errorf("the package does not say how to finish the upgrade:\n%s", output)
	}
}

// rejectOlderPackage tries to downgrade to an agent that does not know the layout of the state.
func (p *pair) rejectOlderPackage(t *testing.T) {
	installFile(t, p.d1, packageWith(t, "0.10.0", "newest=", "newest=0 # "), "/root/older.deb", 0o644)
	output := shell(t, p.d1, `
		before=$(systemctl show --property=MainPID --value lvs-agent)
		! apt-get install --yes --allow-downgrades /root/older.deb 2>&1
		[ "$(systemctl show --property=MainPID --value lvs-agent)" = "$before" ]
		dpkg-query --show --showformat '${Version} ${db:Status-Abbrev}' lvs-agent`)
	if !strings.Contains(output, "a newer agent has written this director's state") || !strings.HasSuffix(output, "1.1.0 ii ") {
		t.Errorf("an agent that does not know the layout was not refused:\n%s", output)
	}
}

// removePackage removes and then purges the package on a standalone director.
func removePackage(t *testing.T, m *machine.Machine) {
	const service = "-A -t 192.0.2.100:80 -s wlc\n"
	output := shell(t, m, "apt-get remove --yes lvs-agent 2>&1")
	if !strings.Contains(output, "IPVS service tcp/192.0.2.100:80") {
		t.Errorf("the removal does not say what stays in the kernel:\n%s", output)
	}
	if table := shell(t, m, "ipvsadm -Sn"); !strings.Contains(table, service) {
		t.Errorf("the removal changed the kernel's table: %s", table)
	}
	output = shell(t, m, "apt-get purge --yes lvs-agent 2>&1")
	if left := shell(t, m, `
		ipvsadm -Sn
		ip -oneline address show to 192.0.2.100
		find /etc/systemd /var/lib/systemd -name 'lvs-agent.service*' ! -name '*.d'
		ls -d /etc/lvs-agent /var/lib/lvs-agent* /run/lvs-agent* /usr/bin/lvs-agent 2>/dev/null || :`); left != "" {
		t.Errorf("after the purge there is still:\n%s\n%s", left, output)
	}
}
