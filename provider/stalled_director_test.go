package provider

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// A director that accepts requests and never responds, or stops in the middle, is reported like one that is down.
func TestUnresponsiveDirectorTimesOutAndIsNamed(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, stall := range map[string]func(http.ResponseWriter){
		"no answer": func(http.ResponseWriter) {},
		"half an answer": func(w http.ResponseWriter) {
			_, _ = w.Write([]byte(`{"name":"d2",`)) // the client may be gone
			_ = http.NewResponseController(w).Flush()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			d2 := directors["d2"]
			const objects = 30
			config := fmt.Sprintf(`
resource "lvs_check_script" "all" {
  count   = %d
  name    = "script-${count.index}"
  command = ["/scripts/ping"]
  rise    = 2
}`, objects)
			stalls := func(w http.ResponseWriter, r *http.Request) bool {
				stall(w)
				<-r.Context().Done()
				return true
			}
			few := func() {
				if asked := d2.takeRequests(""); len(asked) == 0 || len(asked) >= objects {
					t.Errorf("it was asked %d times for %d objects: %q", len(asked), objects, asked)
				}
			}
			soon := func(p *lvsProvider) { p.callTimeout = 4 * time.Second }
			runCase(t, soon, []resource.TestStep{
				{
					PreConfig: func() { d2.setFault(stalls) }, Config: providerBlock(directors) + config,
					ExpectError: errorWith("On d2: no response from " + d2.url + ": it did not respond in time: is " +
						"the director up"),
				},
				{PreConfig: func() { few(); d2.setFault(nil) }, Config: providerBlock(directors) + config},
				{
					PreConfig: func() { d2.setFault(stalls) }, Config: providerBlock(directors) + config,
					ExpectError: errorWith("On d2: no response from " + d2.url + ": it did not respond in time: is " +
						"the director up"),
				},
				// It is waited for once, and not for each object.
				{
					PreConfig: func() { d2.takeRequests("") },
					Config: providerBlock(directors, `on_unreachable = "warn"`) +
						replaceOnce(t, config, "rise    = 2", "rise    = 3"),
				},
				{
					PreConfig: func() {
						few()
						d2.setFault(nil)
					},
					Config: providerBlock(directors) + config,
				},
			})
		})
	}
}
