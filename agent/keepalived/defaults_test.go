package keepalived

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pairWith returns one file for two directors, whose instance tracks a script.
func pairWith(script, instance string) string {
	return oneLine("vrrp_script s { "+script+" }; ") + routerWith("@d1 priority 200; @d2 priority 100; track_script { s }; "+instance)
}

// balancerWith returns a service on the VIP of routerWith. Both servers have the same lines.
func balancerWith(service, server string) string {
	return oneLine("virtual_server 192.0.2.1 80 { protocol TCP; " + service +
		"; real_server 192.0.2.2 80 { " + server + " }; real_server 192.0.2.3 80 { " + server + " } }; ")
}

// optOuts matches the values that turn a default off.
var optOuts = regexp.MustCompile(`weight = 0 }|yield_on = \[]|scheduler = "\w+"|require_vip = false|enabled = false|on_failure = "\w+"|` +
	`recommended = false }`)

func TestOnlyDecisiveDefaultsAreTurnedOff(t *testing.T) {
	t.Parallel()
	const (
		proxy, tcp, script = `script "killall -0 haproxy"`, "TCP_CHECK { }", "MISC_CHECK { misc_path /x }"

		fault, stays, plain   = "weight = 0 }", "yield_on = []", "recommended = false }"
		wrr, wlc              = `scheduler = "wrr"`, `scheduler = "wlc"`
		anyVIP, closed        = "require_vip = false", "enabled = false"
		removes, quiesces     = `on_failure = "remove"`, `on_failure = "quiesce"`
		persists, sorryServer = "lb_algo wrr; persistence_timeout 60", "lb_algo wrr; sorry_server 127.0.0.1 "
	)
	for name, tt := range map[string]struct {
		text               string
		plain, recommended []string
	}{
		"no tracker":             {text: routerWith("")},
		"unknown script":         {text: pairWith("script /x", "")},
		"proxy":                  {text: pairWith(proxy, ""), plain: []string{fault, stays}},
		"proxy without preempt":  {text: pairWith(proxy, "nopreempt"), plain: []string{stays}},
		"backup of an owner":     {text: strings.Replace(pairWith(proxy, ""), "200", "255", 1), plain: []string{fault, stays}},
		"small weight of proxy":  {text: pairWith(proxy+"; weight -5", ""), plain: []string{stays}},
		"small weight":           {text: pairWith("script /x; weight -5", ""), plain: []string{stays}, recommended: []string{stays}},
		"weight without preempt": {text: pairWith("script /x; weight -150", "nopreempt"), plain: []string{stays}, recommended: []string{stays}},

		"nat":              {text: balancerWith("lb_algo wrr", tcp), plain: []string{removes, closed}},
		"dr on a VIP":      {text: routerWith("") + balancerWith("lb_kind DR", tcp), plain: []string{stays, wlc, anyVIP, removes, closed}},
		"dr of one server": {text: balancerWith("lb_algo wrr", "lvs_method DR; "+tcp), plain: []string{anyVIP, removes, closed}},
		"script":           {text: balancerWith("lb_algo wlc", script), plain: []string{wlc, removes}, recommended: []string{wlc, removes}},
		"unchecked":        {text: balancerWith("lb_algo wrr", ""), plain: []string{wrr, plain}},
		"single unchecked": {text: checkedBy("192.0.2.1 80", "192.0.2.2 80", ""), plain: []string{wlc}},
		"one packet":       {text: strings.Replace(balancerWith("ops; lb_algo wlc", tcp), "TCP\n", "UDP\n", 1), plain: []string{wlc, removes, plain}},
		"persistence":      {text: balancerWith(persists, tcp), plain: []string{removes, closed}},
		"persistence at weight 0": {
			text: balancerWith(persists+"; inhibit_on_failure", tcp), plain: []string{wrr, quiesces, plain}, recommended: []string{quiesces},
		},
		"local sorry server": {text: balancerWith(sorryServer+"80", tcp), plain: []string{removes}},
		"local sorry server on another port": {
			text: balancerWith(sorryServer+"81", tcp), plain: []string{wrr, removes, plain}, recommended: []string{wrr, removes, plain},
		},
	} {
		for mode, want := range map[string][]string{"plain": tt.plain, "recommended": tt.recommended} {
			c, err := configure([]Input{{File: "a.conf"}}, [][]byte{[]byte(tt.text)}, nil)
			if err != nil {
				t.Fatal(err)
			}
			map[string]func(){"plain": c.keepMeaning, "recommended": c.recommend}[mode]()

			code := regexp.MustCompile(`(?m)^#.*`).ReplaceAllString(c.result().Main, "")
			got := optOuts.FindAllString(strings.Join(strings.Fields(code), " "), -1)
			if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
				t.Errorf("%s, %s: want %q, got %q:\n%s", name, mode, want, got, code)
			}
		}
	}
}

func TestSamplesDeriveNothingThatMovesAVIP(t *testing.T) {
	t.Parallel()
	for name, inputs := range samples(t) {
		x, err := Expect(inputs)
		if err != nil {
			t.Fatal(err)
		}

		for _, director := range x.c.directorNames() {
			running, derived := recommended.Derive(x.c.desiredOn(director), recommended.Usual())
			for instance, v := range derived.Instances {
				if v.YieldOn != nil || v.Weights != nil {
					t.Errorf("%s: %s derives for %s: %v", name, director, instance, v.Reasons)
				}
			}
			for instance, v := range running.VRRPInstances {
				if !v.Recommended || v.ChecksumCompatibility == spec.ChecksumRFC9568 {
					t.Errorf("%s: %s is not what the provider sends: %+v", name, instance, v)
				}
			}
		}
	}
}

func TestGainsAreNamed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		routerWith(""): "",
		pairWith(`script "killall -0 haproxy"`, ""):                   "draining or resetting connections when a VIP moves",
		routerWith("") + balancerWith("lb_algo wrr", "TCP_CHECK { }"): "connection sync, forwarding for nat and safer IPVS sysctls",
		routerWith("") + balancerWith("lb_algo wrr", ""):              "",
	} {
		if got := convertTexts(t, text).Gains; got != want {
			t.Errorf("want %q, got %q:\n%s", want, got, text)
		}
	}
}
