package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// agent is lvs-agent with the defaults.
type agent struct{}

const agentInstance = `{"virtual_router_id": 51, "interface": "eth0", "virtual_addresses": ["` + vip + `/24"],
	"priority": %d, "preempt": %t, "track_scripts": {%s}, "recommended": true}`

func (agent) String() string                                    { return bench.Agent }
func (agent) start(ctx context.Context, _ *site, n *node) error { return n.Start(ctx) }
func (agent) log(n *node) string                                { return n.Log() }

func (agent) configure(ctx context.Context, s *site, n *node) error {
	if err := n.setPartner(ctx, s.nodes[n.partner()].Endpoint); err != nil {
		return err
	}

	// An explicit weight of 0 asks for a fault, unlike an omitted one.
	weight := ""
	if s.weight != 0 {
		weight = fmt.Sprintf(`"weight": %d, `, s.weight)
	}

	// A process check stands in for a unit check, but does not prove the service by default.
	var trackers []string
	for name, check := range s.service.checks(n) {
		if err := n.put(ctx, "/v1/check-scripts/"+name, check); err != nil {
			return err
		}
		trackers = append(trackers, fmt.Sprintf(`%q: {%s"proves_service": true}`, name, weight))
	}

	return n.put(ctx, "/v1/vrrp-instances/vip", fmt.Sprintf(agentInstance, s.priorities[n.index], !s.noPreempt, strings.Join(trackers, ",")))
}

// stoppingSystemctl stands in for systemctl on a host that shuts down, because a site has no systemd.
const stoppingSystemctl = `#!/bin/sh
case "$*" in *SystemState*) echo stopping ;; *MainPID*) echo %d ;; esac
`

func (agent) shutDown(ctx context.Context, s *site, n *node) error {
	dir := filepath.Dir(n.StateDir())
	if err := os.WriteFile(filepath.Join(dir, "systemctl"), fmt.Appendf(nil, stoppingSystemctl, n.PID()), 0o700); err != nil {
		return err
	}

	if _, err := n.Host.Output(ctx, "env", "PATH="+dir, s.agent, "evacuate"); err != nil {
		return err
	}
	return n.Stop()
}

func (agent) setFailover(ctx context.Context, n *node, on bool) error {
	method := http.MethodDelete
	if on {
		method = http.MethodPost
	}
	return n.write(ctx, method, "/v1/vrrp-instances/vip/failover", "")
}

var checkChanged = regexp.MustCompile(`time=(\S+) .*msg="state changed" check_script=`)

func (agent) verdict(n *node, since time.Time) time.Time {
	for _, found := range checkChanged.FindAllStringSubmatch(n.Log(), -1) {
		at, err := time.Parse(time.RFC3339, found[1])
		if err == nil && !at.Before(since.Truncate(time.Millisecond)) { // the log's resolution
			return at
		}
	}
	return since
}

func (n *node) setPartner(ctx context.Context, endpoint string) error {
	return n.put(ctx, "/v1/partners", fmt.Sprintf(`{%q: %q}`, nodeName(n.partner()), endpoint))
}

func (n *node) put(ctx context.Context, path, body string) error {
	return n.write(ctx, http.MethodPut, path, body)
}

func (n *node) write(ctx context.Context, method, path, body string) error {
	code, response, err := n.Call(ctx, method, path, body)
	if code >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: status %d: %s", method, path, code, response)
	}
	return err
}

// status is what an operator sees on a director.
type status struct {
	text      string // of lvs-agent status --cluster
	allIsWell bool
	servedz   string
}

func (s status) String() string { return s.text + "/servedz: " + s.servedz }

func (s status) reportsOutage() bool {
	return strings.HasPrefix(s.servedz, "no")
}

func (s status) reportsSplitBrain() bool { return s.servedz == "no: split_brain" }

func (s *site) status(ctx context.Context, n *node) (status, error) {
	config := filepath.Join(filepath.Dir(n.StateDir()), "agent.hcl")
	text, problem := n.Host.Output(ctx, s.agent, "status", "--cluster", "--check", "--config", config)
	if text == "" {
		return status{}, problem
	}

	_, servedz, err := n.Call(ctx, http.MethodGet, "/servedz", "")
	return status{text: text, allIsWell: problem == nil, servedz: strings.TrimSpace(servedz)}, err
}

func (s *site) awaitAllIsWell(ctx context.Context) error {
	return await(ctx, func() error {
		reported, err := s.status(ctx, s.nodes[d2])
		if err == nil && !reported.allIsWell {
			return fmt.Errorf("status reports a problem before the fault\n%s", reported)
		}
		return err
	})
}
