package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
)

func TestRetryIntervalAndBodyChecksAreSetChangedAndImported(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := func(check string) string {
		return providerBlock(directors) + strings.Replace(servedPair, `"dr"`, `"dr"`+"\nhealth_check = { "+check+" }", 1)
	}
	step := func(check, want string) resource.TestStep {
		return resource.TestStep{Config: config(check), PostApplyFunc: func() {
			for name, d := range directors {
				v := d.store.Desired().VirtualServers["web"].HealthCheck
				if got := fmt.Sprintf("%v,%s,%s", v.RetryInterval, v.HTTP.ExpectedDigest, v.HTTP.UnexpectedMatch); got != want {
					t.Errorf("%s has %s, want %s", name, got, want)
				}
			}
		}}
	}
	md5, sha256 := strings.Repeat("aB", 16), strings.Repeat("12", 32)
	runSteps(t,
		step(`retry_interval = "500ms", http = { expected_digest = "`+md5+`", unexpected_match = "down" }`, "500ms,"+md5+",down"),
		resource.TestStep{
			ResourceName: "lvs_virtual_server.test", ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
		step(`retry_interval = "3000ms", http = { expected_digest = "`+sha256+`", unexpected_match = "^$" }`, "3s,"+sha256+",^$"),
		step(`http = {}`, "<nil>,,"),
	)
}
