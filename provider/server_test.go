package provider

import (
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// validate returns the diagnostics of a configuration, one per line, with the attribute that Terraform shows.
func (r rpc) validate(typeName string, config map[string]any) []string {
	r.t.Helper()
	resp, err := r.server.ValidateResourceConfig(r.t.Context(), &tfprotov6.ValidateResourceConfigRequest{
		TypeName: typeName, Config: r.value(r.schema.ResourceSchemas[typeName].ValueType(), config),
	})
	if err != nil {
		r.t.Fatal(err)
	}
	var all []string
	for _, d := range resp.Diagnostics {
		shown := ""
		for _, step := range d.Attribute.Steps() {
			if name, ok := step.(tftypes.AttributeName); ok {
				shown += string(name) + " "
			}
		}
		all = append(all, shown+"| "+d.Detail)
	}
	return all
}

func TestEachErrorNamesItsAttribute(t *testing.T) {
	t.Parallel()
	r := newRPC(t, newDirectors(t, "d1"))
	service := func(more map[string]any) map[string]any {
		all := map[string]any{"name": "web", "forwarding_method": "nat"}
		for name, value := range more {
			all[name] = value
		}
		return all
	}
	inHealthCheck := func(check map[string]any) map[string]any {
		return service(map[string]any{"address": "192.0.2.100", "port": 80, "health_check": check})
	}
	for want, config := range map[string]map[string]any{
		"port | port: a port is required":           service(map[string]any{"address": "192.0.2.100"}),
		"family | family: a value is required":      service(map[string]any{"firewall_mark": 5}),
		"health_check | health_check.tcp.port: 999": inHealthCheck(map[string]any{"tcp": map[string]any{"port": 99999}}),
		"health_check | health_check.interval: ":    inHealthCheck(map[string]any{"tcp": map[string]any{}, "interval": "2"}),
		"health_check | health_check.tcp.address: ": inHealthCheck(map[string]any{"tcp": map[string]any{"address": "rs1"}}),
	} {
		if got := r.validate("lvs_virtual_server", config); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("it says %q, and should say %q", got, want)
		}
	}
}

// The kernel applies expire_nodest_conn in every mode (ip_vs_in_hook).
func TestNoConnReuseModeIsWarnedOf(t *testing.T) {
	t.Parallel()
	r := newRPC(t, newDirectors(t, "d1"))
	for mode := range 4 {
		sysctls := map[string]any{"conn_reuse_mode": mode, "expire_nodest_conn": true}
		if got := r.validate("lvs_ipvs_settings", map[string]any{"sysctls": sysctls}); len(got) != 0 {
			t.Errorf("with conn_reuse_mode = %d it says %q", mode, got)
		}
	}
}
