package ipvssettings

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyAChangeOfSharedSyncSettingsLeavesADirectorOut(t *testing.T) {
	t.Parallel()
	sync := func(edit func(*spec.ConnectionSync)) spec.IPVSSettings {
		v := spec.DefaultConnectionSync()
		edit(&v)
		return spec.IPVSSettings{ConnectionSync: &v}
	}
	on, off := sync(func(*spec.ConnectionSync) {}), spec.IPVSSettings{}
	for name, c := range map[string]struct {
		before, after spec.IPVSSettings
		leftOut       bool
	}{
		"no change":      {on, on, false},
		"port":           {on, sync(func(v *spec.ConnectionSync) { v.Port++ }), true},
		"ID":             {on, sync(func(v *spec.ConnectionSync) { v.SyncID++ }), true},
		"interface":      {on, sync(func(v *spec.ConnectionSync) { v.Interface = "eth1" }), true},
		"message length": {on, sync(func(v *spec.ConnectionSync) { v.MaxLength = 8000 }), true},
		"refresh":        {on, sync(func(v *spec.ConnectionSync) { v.Refresh = new(spec.Duration(time.Second)) }), false},
		"turned off":     {on, off, false},
		"turned on":      {off, on, false},
	} {
		got := leftOutOfSync(map[string]spec.IPVSSettings{"d1": c.before}, func(string) spec.IPVSSettings { return c.after })
		if (len(got) > 0) != c.leftOut {
			t.Errorf("%s: %v are left out", name, got)
		}
	}
}
