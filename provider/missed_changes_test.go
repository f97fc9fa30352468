package provider

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// tolerantPair applies two servers to two directors with on_unreachable = "warn". The function applies another layout.
func tolerantPair(t *testing.T) (map[string]*testDirector, workspace, func(layout) string) {
	t.Helper()
	directors := newDirectors(t, "d1", "d2")
	block := replaceOnce(t, providerBlock(directors), `provider "lvs" {`, "provider \"lvs\" {\n  on_unreachable = \"warn\"")
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", block)
	apply := func(is layout) string {
		w.write(t, "resource.tf", is.hcl())
		return strings.Join(strings.Fields(w.must(t, "apply", "-auto-approve")), " ")
	}
	apply(twoServers())
	return directors, w, apply
}

func serversOn(d *testDirector) (keys []string) {
	for key := range d.store.Desired().RealServers.All() {
		keys = append(keys, key.String())
	}
	slices.Sort(keys)
	return keys
}

func TestOneApplyBringsADirectorUpToDateWhateverItMissed(t *testing.T) {
	t.Parallel()
	with := func(service, form string, suffix int, servers ...int) layout {
		return layout{service: service, form: form, suffix: suffix, servers: servers}
	}
	for name, c := range map[string]struct {
		whileDown []layout
		// afterward is the configuration when the director is back.
		afterward layout
	}{
		"destroyed":               {[]layout{with("web", "for_each", 0, 21)}, with("web", "for_each", 0, 21)},
		"replaced":                {[]layout{with("web", "for_each", 0, 23, 24)}, with("web", "for_each", 0, 23, 24)},
		"created again when back": {[]layout{with("web", "for_each", 0, 21)}, twoServers()},
		"created again meanwhile": {[]layout{with("web", "for_each", 0, 21), twoServers()}, twoServers()},
		"moved and destroyed":     {[]layout{with("web", "for_each", 1, 21, 22), with("web", "for_each", 1, 21)}, with("web", "for_each", 1, 21)},
		"moved into a group":      {[]layout{with("web", "group", 0, 21)}, with("web", "group", 0, 21)},
		"renamed and destroyed":   {[]layout{with("www", "for_each", 0, 21, 22), with("www", "for_each", 0, 21)}, with("www", "for_each", 0, 21)},
		"destroyed and renamed":   {[]layout{with("web", "for_each", 0, 21)}, with("www", "for_each", 0, 21)},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "destroyed" {
				testmark.Long(t)
			}
			t.Parallel()
			directors, w, apply := tolerantPair(t)
			d1, d2 := directors["d1"], directors["d2"]
			d1.setFault(hangUp)
			for _, is := range c.whileDown {
				apply(is)
			}
			d1.setFault(nil)
			output := apply(c.afterward)
			if got, want := serversOn(d1), serversOn(d2); !slices.Equal(got, want) || len(want) != len(c.afterward.servers) {
				t.Errorf("d1 has %v, and d2 %v:\n%s", got, want, output)
			}
			if left := d2.store.Desired().Missed; len(left) > 0 {
				t.Errorf("d2 still remembers %v", slices.Collect(maps.Keys(left)))
			}
			if output := w.must(t, "plan"); !hasNoChanges(output) {
				t.Errorf("the next plan:\n%s", output)
			}
		})
	}
}

func TestMissedDeleteSparesAnObjectThatHasChanged(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors, _, apply := tolerantPair(t)
	d1, one := directors["d1"], twoServers()
	one.servers = one.servers[:1]
	d1.setFault(hangUp)
	if output := apply(one); !strings.Contains(output, "lvs-agent catch-up") {
		t.Errorf("the warning names no command:\n%s", output)
	}
	d1.setFault(nil)
	d1.change(spec.KindRealServer, serversOn(d1)[1], realServerOf(7))
	if output := apply(one); len(serversOn(d1)) != 2 || !strings.Contains(output, "catch-up --force") {
		t.Errorf("d1 has %v:\n%s", serversOn(d1), output)
	}
}

func TestReinstalledDirectorGetsTheMaintenanceOfTheOthers(t *testing.T) {
	t.Parallel()
	directors, _, apply := tolerantPair(t)
	d1, d2 := directors["d1"], directors["d2"]
	servers := serversOn(d2)
	d2.change(spec.KindDrain, servers[0], spec.Drain{Since: time.Now()})
	for _, key := range servers {
		d1.change(spec.KindRealServer, key, nil)
	}
	apply(twoServers())
	var drained []string
	for key := range d1.store.Desired().Drains.All() {
		drained = append(drained, key.String())
	}
	if !slices.Equal(drained, servers[:1]) {
		t.Errorf("d1 drains %v", drained)
	}
}
