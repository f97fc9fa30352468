package wiretest

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestUpgrade_KeepsAVIPThatHasALifetime(t *testing.T) {
	t.Parallel()
	d := startDirector(t, lab.Start(t).Host(t, "d1", "192.0.2.11/24"))
	d.put("/v1/vrrp-instances/web", instance(200))
	awaitVIP := func(text string) {
		t.Helper()
		d.await("the VIP is "+text, func() bool {
			shown, err := d.host.Output(t.Context(), "ip", "address", "show", "to", "192.0.2.100")
			return err == nil && strings.Contains(shown, text)
		})
		if n := d.web().AddressesRestored; n > 0 {
			t.Fatalf("the VIP was lost %d times", n)
		}
	}
	awaitVIP("forever")

	d.configure(`address_lifetime = "5s"`)
	d.upgrade()
	awaitVIP("dynamic")
	d.upgrade()
	time.Sleep(7 * time.Second)
	awaitVIP("dynamic")

	d.configure("")
	d.upgrade()
	awaitVIP("forever")
}
