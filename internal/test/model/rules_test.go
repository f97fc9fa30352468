package model

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

func TestRules(t *testing.T) {
	const (
		away     = "Warning: VRRP Instance web Is Down for About 3.4s\n"
		unserved = "new connections are served"
	)
	failed := func(title string) Result { return Result{"\nError: " + title, errors.New("exit status 1")} }
	outage := func(service string, u usage, length time.Duration) traffic {
		return traffic{losses: []loss{{service, u, 0, syscall.ECONNRESET, ""}, {service, u, length, syscall.ECONNRESET, ""}}}
	}
	brief := outage("web", fresh, time.Second)
	for name, c := range map[string]struct {
		observation
		want string
	}{
		"accepted edit":         {observation{class: edit.Right}, ""},
		"rejected edit":         {observation{class: edit.Right, apply: failed("Unable")}, "right edits succeed"},
		"rejected mistake":      {observation{class: edit.Mistake, apply: failed("Unable")}, ""},
		"accepted mistake":      {observation{class: edit.Mistake}, "mistakes fail"},
		"hanging mistake":       {observation{class: edit.Mistake, apply: Result{Err: context.DeadlineExceeded}}, "mistakes fail"},
		"provider crash":        {observation{class: edit.Slip, apply: failed("Plugin did not respond")}, "mistakes fail"},
		"rejected too late":     {observation{class: edit.Mistake, apply: failed("Unable"), traffic: brief}, unserved},
		"idle connection reset": {observation{traffic: outage("web", idle, 0)}, "open connections survive"},
		"announced":             {observation{forced: true, plan: away, traffic: brief}, ""},
		"unannounced":           {observation{forced: true, traffic: brief}, unserved},
		"announced, not forced": {observation{plan: away, traffic: brief}, unserved},
		"longer than announced": {observation{forced: true, plan: away, traffic: outage("web", fresh, time.Minute)}, unserved},
		"another service":       {observation{forced: true, plan: away, traffic: outage("api", fresh, 0)}, unserved},
		"silent request":        {observation{class: edit.Request, traffic: brief}, "requested outages are announced"},
		"reset despite sync":    {observation{forced: true, synced: true, plan: away, traffic: outage("web", idle, 0)}, ruleSurvival},
		"reset without sync":    {observation{forced: true, plan: away, traffic: outage("web", idle, 0)}, ""},
		"reused port":           {observation{traffic: outage("web", reused, 0)}, rulePortReuse},
		"split brain":           {observation{traffic: traffic{splits: []time.Duration{time.Second}}}, ruleOneHolder},
		"leftover":              {observation{difference: errors.New("an old server")}, "directors hold the configuration"},
	} {
		var violated []string
		for _, rule := range rules {
			if rule.check(c.observation) != nil {
				violated = append(violated, rule.name)
			}
		}
		if got := strings.Join(violated, ", "); got != c.want {
			t.Errorf("%s violates %q, want %q", name, got, c.want)
		}
	}
}
