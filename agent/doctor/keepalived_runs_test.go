package doctor

import (
	"testing"

	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestKeepalivedConflictsOnlyIfItListsAVIP(t *testing.T) {
	t.Parallel()
	d := Director{Desired: st.State()}
	vip := d.Desired.VRRPInstances["vi"].VIPs()[0].String()

	for text, want := range map[string]string{
		"virtual_ipaddress { " + vip + "/24 }":         vip,
		"virtual_ipaddress_excluded {\n" + vip + "\n}": vip,
		"virtual_ipaddress {\n# " + vip + "\n}":        "",
		"virtual_ipaddress {\n}\nsmtp_server " + vip:   "",
	} {
		if got := d.virtualAddressIn(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
