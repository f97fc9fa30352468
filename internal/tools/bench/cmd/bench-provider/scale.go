package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	labdirector "github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// scaleFactor is how many times more services the larger configuration has.
	scaleFactor       = 10
	serversPerService = 5
	// maxProviderMemory bounds the provider's peak resident memory, in bytes.
	maxProviderMemory = 300e6
)

const scaledCluster = `
terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
variable "token" {}
variable "ca_cert_file" {}
provider "lvs" {
  directors    = { d1 = { endpoint = %q }, d2 = { endpoint = %q } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}
resource "lvs_vrrp_instance" "vip" {
  name              = "vip"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["198.18.1.1/16"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
`

// scaledService has a check path of its own, because the agent sends identical checks only once. Its long interval keeps
// periodic checks out of the result: their number is that of the servers times the duration of the run, and both grow.
const scaledService = `
resource "lvs_virtual_server" "web%[1]d" {
  name              = "web%[1]d"
  address           = "198.18.1.1"
  port              = 1000 + %[1]d
  forwarding_method = "nat"
  health_check      = { interval = "1h", http = { path = "/healthz?service=%[1]d" } }
  depends_on        = [lvs_vrrp_instance.vip]
}
`

// The two ways to declare the real servers of a scaledService. Their arguments are its number and serversPerService.
const (
	serversAsGroup = `
resource "lvs_real_server_group" "web%[1]d" {
  virtual_server = lvs_virtual_server.web%[1]d.name
  servers        = { for i in range(%[2]d) : "198.18.2.${i + 1}:80" => {} }
}
`
	serversAsResources = `
resource "lvs_real_server" "web%[1]d" {
  count          = %[2]d
  virtual_server = lvs_virtual_server.web%[1]d.name
  address        = "198.18.2.${count.index + 1}"
  port           = 80
}
`
)

// footprint is what an apply, a plan and a destroy of one configuration have used.
type footprint struct {
	// providerMemory is the peak of all three commands, in bytes.
	providerMemory int64
	// agentTime is the CPU time of both agents during the apply and the destroy.
	agentTime time.Duration
}

// measureScale returns a part that compares two configurations, of which one has scaleFactor times the services. The
// checks and VRRP are real, so it runs its own directors in network namespaces, which needs root.
func measureScale(servers string) func(context.Context, *cluster, *bench.Report) error {
	return func(ctx context.Context, c *cluster, r *bench.Report) error {
		var agentTimes []float64
		for _, services := range []int{c.scale / scaleFactor, c.scale} {
			used, err := c.footprintOf(ctx, servers, services)
			if err != nil {
				return err
			}

			what := fmt.Sprintf("%d services of %d real servers on two directors", services, serversPerService)
			r.Add(what+": peak memory of the provider", bench.Bytes, bench.Bound{Below: maxProviderMemory},
				bench.Ours(float64(used.providerMemory)))
			r.Add("  processor time of the agents for an apply and a destroy", bench.Seconds, bench.Bound{},
				bench.Ours(used.agentTime.Seconds()))
			agentTimes = append(agentTimes, used.agentTime.Seconds())
		}

		r.Add("  times that of the smaller configuration", bench.Number, bench.Bound{Below: scaleFactor},
			bench.Ours(agentTimes[1]/agentTimes[0]))
		return nil
	}
}

// footprintOf applies, plans and destroys a configuration on a new pair.
func (c *cluster) footprintOf(ctx context.Context, servers string, services int) (used footprint, err error) {
	pair, err := bench.NewPair(ctx, filepath.Join(c.bin, "lvs-agent-memoryipvs"), c.dir)
	if err != nil {
		return used, err
	}
	defer func() { err = errors.Join(err, pair.Close()) }()
	if err := errors.Join(bench.AddServers(ctx, pair), pair.D1.Start(ctx), pair.D2.Start(ctx)); err != nil {
		return used, err
	}

	var text strings.Builder
	fmt.Fprintf(&text, scaledCluster, pair.D1.Endpoint, pair.D2.Endpoint)
	for n := range services {
		fmt.Fprintf(&text, scaledService+servers, n, serversPerService)
	}
	tf, err := c.terraformFor(pair, text.String())
	if err != nil {
		return used, err
	}

	stopWatching := watchPeakMemory(c.provider(), tf.Dir())
	defer func() { used.providerMemory = stopWatching() }()

	applied, err := agentTimeOf(ctx, pair, tf, "apply", "-auto-approve")
	if err != nil {
		return used, err
	}
	if _, err := agentTimeOf(ctx, pair, tf, "plan", "-detailed-exitcode"); err != nil {
		return used, err
	}
	destroyed, err := agentTimeOf(ctx, pair, tf, "destroy", "-auto-approve")
	return footprint{agentTime: applied + destroyed}, err
}

// agentTimeOf runs terraform, and returns the CPU time that both agents have used meanwhile.
func agentTimeOf(ctx context.Context, pair *fixture.Pair, tf *labdirector.Terraform, arguments ...string) (time.Duration, error) {
	used := func() time.Duration { return bench.UsageOf(pair.D1.PID()).Time + bench.UsageOf(pair.D2.PID()).Time }

	before := used()
	if output, err := tf.Run(ctx, arguments...); err != nil {
		return 0, failureOf(arguments, output, err)
	}
	return used() - before, nil
}
