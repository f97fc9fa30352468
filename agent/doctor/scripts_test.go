package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestScriptsAreFindingsAdviceOrUnseen(t *testing.T) {
	t.Parallel()
	d := &Director{Own: &spec.Snapshot{}, Desired: spec.Desired{
		CheckScripts: map[string]spec.CheckScript{
			"proxy": {Content: "#!/bin/sh\npidof nginx || systemctl stop keepalived"},
			"other": {Content: "#!/usr/bin/env python3\npass"},
		},
		VRRPInstances: map[string]spec.VRRPInstance{"web": {
			TrackScripts: map[string]spec.Track{"proxy": {}},
			Notify:       map[string]spec.Hook{"mail": {Command: []string{"/bin/sh", "-c", "mail root"}}},
		}},
	}}

	r := examine(t.Context(), d.prepare(t.Context()), []Cause{scriptBreaksFailover(), scriptDiffers()})
	for want, got := range map[string]string{
		"proxy: line 2 stops keepalived":  fmt.Sprint(r.Findings),
		"web: the command sends mail":     fmt.Sprint(r.Advice),
		"other: the command was not read": fmt.Sprint(r.Unseen),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}
