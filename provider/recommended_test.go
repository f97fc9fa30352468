package provider

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var safetyOption = regexp.MustCompile(`\b(yield_on|drain_timeout|proves_service|fail_open|require_vip|scheduler|recommended) +=`)

func TestEveryWayInMeetsTheRequirements(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	examples := exampleFiles(t)
	const members = "members = { d1 = { priority = 150 }, d2 = { priority = 100 } }" // which a single director does not need

	for name, text := range map[string]string{
		"Try it":   strings.ReplaceAll(examples["quickstart/main.tf"], "virtual_addresses", members+"\nvirtual_addresses"),
		"tutorial": examples["getting-started/main.tf"],
		"dr":       examples["load-balancing/main.tf"] + "\n" + examples["load-balancing/dr/web.tf"],
		"nat":      examples["load-balancing/main.tf"] + "\n" + examples["load-balancing/nat/web.tf"],
		"convert":  recommendedConversion(t),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := terraformWorkspace(t, "", providerBlock(directors, "endpoint = null", "token_file = null", "ca_cert_file = null"))
			w.env = append(w.env, "TF_VAR_interface=eth0", "TF_VAR_backend_interface=eth0", "TF_VAR_endpoints={}")
			copyModules(t, w.dir)
			w.write(t, "main.tf", text)
			w.must(t, "get")
			if output := w.must(t, "apply", "-auto-approve"); strings.Contains(output, adviceSummary) || strings.Contains(output, "May Be Misconfigured") {
				t.Errorf("the first apply has advice:\n%s", output)
			}

			desired := directors["d1"].store.Desired()
			if name != "convert" && (desired.IPVSSettings != nil || safetyOption.MatchString(text)) {
				t.Errorf("the example relies on lvs_ipvs_settings or a safety option:\n%s", text)
			}
			if len(desired.VRRPInstances) == 0 {
				t.Fatal("there is no VIP")
			}
			for instance := range desired.VRRPInstances {
				for _, r := range serving.Unmet(desired, instance) {
					t.Errorf("%s: %s: %s", spec.KindVRRPInstance.Named(instance), r.Risk, r.Fix())
				}
			}
		})
	}
}

const proxyAndBalancer = `
vrrp_script running {
	script "pidof haproxy"
	weight 60
}
vrrp_script listening {
	script "nc -z localhost 80"
	weight 60
}
vrrp_instance proxy {
	interface eth0
	virtual_router_id 51
	@d1 priority 150
	@d2 priority 100
	virtual_ipaddress {
		192.0.2.100/24
	}
	track_script {
		running
		listening
	}
}
virtual_server 192.0.2.100 25 {
	lb_algo rr
	lb_kind DR
	protocol TCP
	real_server 192.0.2.21 25 {
		weight 1
	}
}
`

func recommendedConversion(t *testing.T) string {
	t.Helper()
	w := workspace{dir: t.TempDir()}
	w.write(t, "keepalived.conf", strings.TrimSpace(proxyAndBalancer))

	result, err := keepalived.ConvertRecommended([]keepalived.Input{{File: filepath.Join(w.dir, "keepalived.conf")}})
	if err != nil {
		t.Fatal(err)
	}
	return result.Main + result.Variables
}
