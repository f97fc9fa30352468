package pairtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// keepalivedWithServices is a director's keepalived.conf. Nothing listens on 192.0.2.22.
const keepalivedWithServices = `global_defs {
	vrrp_version 2
}
vrrp_instance web {
	interface eth0
	virtual_router_id 51
	priority %d
	advert_int 1
	authentication {
		auth_type PASS
		auth_pass lantern
	}
	virtual_ipaddress {
		192.0.2.100/24
		192.0.2.101/24
	}
	virtual_routes {
		198.51.100.0/24 via 192.0.2.1
	}
}
virtual_server 192.0.2.100 80 {
	delay_loop 1
	lvs_sched wrr
	lvs_method DR
	protocol TCP
	persistence_timeout 60
	real_server 192.0.2.21 80 {
		weight 3
	}
	real_server 192.0.2.22 80 {
		TCP_CHECK {
			connect_timeout 1
		}
	}
}
virtual_server fwmark 7 {
	lvs_sched sh
	sh-port
	lvs_method NAT
	real_server 192.0.2.21 0 {
	}
}
`

// compareWith runs lvs-agent convert --compare on a host.
func compareWith(t *testing.T, h *lab.Host, config string) (status int, output string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	text, err := h.Command(t.Context(), lab.Program("lvs-agent"), "convert", "--compare", file).Output()
	if failed, is := errors.AsType[*exec.ExitError](err); is {
		return failed.ExitCode(), string(text) + string(failed.Stderr)
	}
	if err != nil {
		t.Fatal(err)
	}
	return 0, string(text)
}

func TestCompareReportsDifferencesFromARunningKeepalived(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	network := lab.Start(t)
	d1, d2 := network.Host(t, "d1", "192.0.2.11/24"), network.Host(t, "d2", "192.0.2.12/24")
	first, second := fmt.Sprintf(keepalivedWithServices, 150), fmt.Sprintf(keepalivedWithServices, 100)
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	for _, one := range []struct {
		on                 *lab.Host
		config, wantOutput string
	}{{d1, first, "Entering MASTER STATE"}, {d2, second, "Entering BACKUP STATE"}} {
		k, err := one.on.StartKeepalived(t.Context(), one.config)
		if err != nil {
			t.Fatal(err)
		}
		if err := k.WaitForLog(ctx, one.wantOutput); err != nil {
			t.Fatal(err)
		}
		if err := k.WaitForLog(ctx, "Removing service [192.0.2.22]"); err != nil {
			t.Fatal(err)
		}
	}
	want := func(t *testing.T, h *lab.Host, config string, wantStatus int, texts ...string) {
		t.Helper()
		status, output := compareWith(t, h, config)
		if status != wantStatus {
			t.Errorf("exit status %d, want %d:\n%s", status, wantStatus, output)
		}
		for _, text := range texts {
			if !strings.Contains(output, text) {
				t.Errorf("it does not say %q:\n%s", text, output)
			}
		}
	}
	want(t, d1, first, 0, "No difference", "keepalived.conf:30: real_server 192.0.2.22 80: it is down")
	want(t, d2, second, 0, "No difference", "keepalived.conf:4: vrrp_instance web: the director is backup: 192.0.2.11 is active")

	changed := strings.NewReplacer("advert_int 1", "advert_int 2", "lantern", "candle", "192.0.2.101/24", "", "wrr", "wlc", "priority 150", "priority 140").Replace(first)
	want(t, d1, changed, 3,
		":7: priority 140: keepalived sends the priority 150",
		":8: advert_int 2: keepalived sends an advert every 1s",
		":9: authentication: keepalived sends another password",
		":13: virtual_ipaddress: keepalived sends the addresses 192.0.2.100, 192.0.2.101",
		":23: lvs_sched wlc: the kernel has the scheduler wrr",
	)
	for _, command := range []string{
		"ipvsadm -e -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 9",
		"ipvsadm -A -t 192.0.2.100:443 -s rr",
		"ipvsadm -d -f 7 -r 192.0.2.21:0",
	} {
		if _, err := d1.Output(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	want(t, d1, first, 3,
		":28: weight 3: the kernel has the weight 9",
		"the kernel has the service tcp:192.0.2.100:443",
		":40: real_server 192.0.2.21 0: the kernel's service firewall mark 7 (IPv4) lacks it",
	)
}
