package servicetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The VM resembles a minimal image of the RHEL family: it has rpm, but no IPVS, nftables or macvlan modules.
func TestRPMOnAKernelWithoutModules(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	packages := buildRPMs(t, "1.0.0", "1.1.0")
	m := machine.Start(t, lab.Start(t), "d1", "192.0.2.11/24")
	defer (&pair{running: []*machine.Machine{m}}).logJournals(t)
	if err := m.LinkUnpacked(t.Context(), "../../../../bin/tools/vm-rpm"); err != nil {
		t.Fatal(err)
	}
	if err := m.Mount(t.Context(), packages, "/mnt"); err != nil {
		t.Fatal(err)
	}
	wantOutput := func(script string, wants ...string) {
		t.Helper()
		got := shell(t, m, "exec 2>&1\n"+script)
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Fatalf("%s\nprinted\n%s\nwithout %q", script, got, want)
			}
		}
	}
	put := func(path, body string) string {
		return fmt.Sprintf(`curl -sS --cacert /etc/lvs-agent/ca.pem --oauth2-bearer "$(cat /etc/lvs-agent/token)" -w 'HTTP %%{http_code}' \
			-X PUT --data '{%s}' 'https://192.0.2.11:8443/v1/%s'`, body, path)
	}
	const (
		rpm      = "rpm --nodeps " // rpm's database does not know Debian's systemd
		modules  = "cd /lib/modules/$(uname -r)/kernel\n"
		instance = `"virtual_router_id":51,"interface":"eth0","advertisement_interval":"200ms","virtual_addresses":["192.0.2.100/24"]`
		service  = `"address":"192.0.2.100","port":80,"protocol":"tcp","scheduler":"rr","forwarding_method":"dr"`
	)
	kernel := strings.TrimSpace(shell(t, m, modules+`
		modprobe -r ip_vs nf_tables macvlan
		mv net/netfilter/ipvs net/netfilter/nf_tables.ko drivers/net/macvlan.ko /root/
		rm /etc/os-release /usr/bin/deb-systemd-*
		printf 'ID="rocky"\nID_LIKE="rhel centos fedora"\n' >/etc/os-release
		mkdir -p /etc/systemd/system-preset
		echo 'disable *' >/etc/systemd/system-preset/99-default-disable.preset
		uname -r`))
	advice := fmt.Sprintf("dnf install kernel-modules-%s kernel-modules-extra-%[1]s", kernel)

	t.Log("the package installs, and a director with only a VIP is healthy")
	wantOutput(rpm+"--install /mnt/1.0.0.rpm; systemctl is-enabled lvs-agent || :", "run lvs-agent init", "disabled")
	shell(t, m, "lvs-agent init --address 192.0.2.11; systemctl enable --now lvs-agent")
	wantOutput(shutdownUnitState, "enabled active")
	wantOutput(put("vrrp-instances/web", instance), "HTTP 201")
	hasVIP := func() bool { return shell(t, m, "ip -oneline address show to 192.0.2.100") != "" }
	awaitMachine(t, m, "the director has the VIP", hasVIP)
	shell(t, m, "lvs-agent status --check")

	t.Log("the dry runs of a plan name the package")
	wantOutput(put("virtual-servers/web?dry_run=true", service), "HTTP 422", "no IPVS", advice)
	wantOutput(put("virtual-servers/web?dry_run=true", service+`,"additional_ports":["443"]`), "nf_tables is not installed: run "+advice)
	wantOutput(put("vrrp-instances/web?dry_run=true", strings.Replace(instance, "/24", "/32", 1)+`,"virtual_mac":true,"accept_mode":false`),
		"HTTP 422", "macvlan is not installed: run "+advice, "nf_tables is not installed: run "+advice)

	t.Log("installed modules work without a restart")
	shell(t, m, modules+"mv /root/ipvs net/netfilter/; modprobe ip_vs")
	wantOutput(put("virtual-servers/web", service), "HTTP 201")

	t.Log("an upgrade replaces the agent in place, and leaves a disabled unit disabled")
	shell(t, m, "systemctl disable --now lvs-agent-shutdown")
	wantOutput(rpm+`--upgrade /mnt/1.1.0.rpm
		[ /usr/bin/lvs-agent -ef /proc/$(systemctl show --property=MainPID --value lvs-agent)/exe ]
		systemctl is-enabled lvs-agent
		rpm --query lvs-agent
		ipvsadm -Sn`, "has taken over", "-A -t 192.0.2.100:80", "lvs-agent-1.1.0")
	if !hasVIP() {
		t.Error("the upgrade removed the VIP")
	}
	wantOutput(shutdownUnitState+"; systemctl enable --now lvs-agent-shutdown", "disabled inactive")

	t.Log("doctor names the package if the modules disappear")
	wantOutput(modules+`
		systemctl stop lvs-agent
		ipvsadm --clear
		modprobe -r ip_vs_rr ip_vs
		mv net/netfilter/ipvs /root/
		systemctl start lvs-agent
		lvs-agent doctor --json || :
		mv /root/ipvs net/netfilter/
		systemctl restart lvs-agent`, "ipvs_missing", advice)
	awaitMachine(t, m, "the director has the VIP", hasVIP)

	t.Log("removal releases the VIP, and keeps the configuration and state")
	wantOutput(rpm+"--erase lvs-agent", "IPVS service tcp/192.0.2.100:80", "/var/lib/lvs-agent-removed release --ipvs")
	if hasVIP() {
		t.Error("the VIP remains")
	}
	if left := shell(t, m, `
		ls /etc/lvs-agent/agent.hcl /var/lib/lvs-agent/state.db >/dev/null
		/var/lib/lvs-agent-removed release --ipvs
		ipvsadm -Sn
		find /etc/systemd /usr/lib/systemd/system /usr/bin -name 'lvs-agent*'
		systemctl list-units --no-legend --state=active 'lvs-agent*'`); left != "" {
		t.Errorf("left after removal:\n%s", left)
	}
}

// buildRPMs returns a directory with VERSION.rpm for each version. It packages the files of builtPackage.
func buildRPMs(t *testing.T, versions ...string) string {
	t.Helper()
	if _, err := builtPackage(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, version := range versions {
		cmd := exec.CommandContext(t.Context(), "bin/tools/nfpm", "package", "--config", "agent/packaging/nfpm.yml",
			"--target", filepath.Join(dir, version+".rpm"))
		cmd.Dir, cmd.Env = "../../../..", append(os.Environ(), "VERSION="+version, "ARCH="+runtime.GOARCH)
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build the rpm: %v\n%s", err, output)
		}
	}
	return dir
}
