package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// queryTimeout bounds each query of a diagnosis.
	queryTimeout = 5 * time.Second
	// logTail is how many bytes of each agent's log a diagnosis includes.
	logTail = 4000
)

// diagnose describes the router and every director after a failure.
func (s *site) diagnose(ctx context.Context) string {
	var report strings.Builder
	query, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	routes, err := s.frr.Run(query, "bgpd", "show bgp summary", "show bgp ipv4 unicast")
	if err != nil {
		routes = err.Error()
	}
	fmt.Fprintf(&report, "=== router\n%s\n", routes)
	for _, g := range []*group{s.cluster, s.pair} {
		for _, name := range slices.Sorted(maps.Keys(g.directors)) {
			report.WriteString(g.directors[name].diagnose(ctx))
		}
	}
	return report.String()
}

// diagnose queries the VM over its serial line and the agent over the network, to distinguish a lab failure from an agent's.
func (d *vm) diagnose(ctx context.Context) string {
	query, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	status, apiErr := d.status(query)
	query, cancel = context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	responsive, details := d.Diagnose(query)

	var verdict string
	switch {
	case responsive && apiErr == nil:
		verdict = "the VM and the agent respond"
	case responsive:
		verdict = "the VM responds, but the agent is stopped, disconnected or hung"
	case apiErr == nil:
		verdict = "the agent responds, but the lab cannot run commands on the VM"
	default:
		verdict = "the VM does not respond"
	}
	api := fmt.Sprintf("%+v %+v %+v", status.AnycastAddresses, status.BGPPeers, status.VRRPInstances)
	if apiErr != nil {
		api = apiErr.Error()
	}
	log, _ := os.ReadFile(d.logFile()) // missing if the agent was never started
	return fmt.Sprintf("=== %s: %s\nstatus: %s\n%s\nagent log:\n%s\n", d.Name(), verdict, api, details,
		log[max(0, len(log)-logTail):])
}
