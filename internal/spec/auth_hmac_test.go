package spec

import (
	"strings"
	"testing"
)

func TestVRRPInstance_RejectsInvalidKeysAndRules(t *testing.T) {
	t.Parallel()
	const secret = "s3cret-s3cret-s3cret-s3cret-s3cret"
	auth := func(id, secret, more string) string {
		return `"auth_hmac":{"active_key":1,"keys":{"` + id + `":{"secret_wo":"` + secret + `"}}` + more + `}`
	}
	rule := func(more string) string { return `"virtual_rules":[{"priority":1,"table":5` + more + `}]` }
	for field, want := range map[string]string{
		auth("1", secret, ""):                                              "",
		auth("1", "hex:"+strings.Repeat("0f", 64), ""):                     "",
		auth("1", "hex:"+strings.Repeat("0f", 31), ""):                     "has 31 bytes",
		auth("1", secret+secret, ""):                                       "has 68 bytes",
		auth("1", "hex:"+secret, ""):                                       "hexadecimal digits",
		auth("1", "", ""):                                                  "requires a secret",
		auth("2", secret, ""):                                              "there is no key 1",
		auth("01", secret, ""):                                             "leading zeros",
		auth("1", secret, `,"mode":"receive-only"`):                        "receive_only",
		auth("1", secret, `,"time_window":"1500ms"`):                       "whole seconds",
		auth("1", secret, `,"time_window":"9s","anti_replay":"monotonic"`): "does not compare clocks",
		rule(`,"from":"::/0"`):                                             "",
		rule(`,"from":"10.0.0.1/8"`):                                       "write 10.0.0.0/8",
		rule(`,"from":"10.0.0.0/8","to":"::/0"`):                           "one rule for each family",
		rule(`,"family":"ipv6","to":"10.0.0.0/8"`):                         "one rule for each family",
		rule(`},{"priority":1,"table":5,"to":"0.0.0.0/0"`):                 "listed twice",
		rule(`},{"priority":0,"table":5`):                                  "out of range",
	} {
		var v VRRPInstance
		if err := Decode([]byte(`{"virtual_router_id":1,"interface":"eth0","virtual_addresses":["192.0.2.1/24"],`+field+`}`), &v); err != nil {
			t.Fatal(err)
		}
		got := ""
		if errs := v.Validate(); errs != nil {
			got = errs.Error()
		}
		encoded, _ := Encode(v)
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got+string(encoded), "s3cret") {
			t.Errorf("%s: got %q, want %q, encoded as %s", field, got, want, encoded)
		}
	}
}
