package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	providerName = "terraform-provider-lvs"
	// maxProviderMemory bounds the provider's peak resident memory, in bytes.
	maxProviderMemory = 300e6
)

// configuration takes the endpoints, the number of services, servicesPerVIP and firstPort. Each service has a check path of its
// own, because the agent sends identical checks only once.
const configuration = `
terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
variable "token" {}
variable "ca_cert_file" {}
provider "lvs" {
  directors    = { d1 = { endpoint = %[1]q }, d2 = { endpoint = %[2]q } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}
resource "lvs_vrrp_instance" "vip" {
  count             = %[3]d / %[4]d
  name              = "vip${count.index}"
  virtual_router_id = count.index + 1
  interface         = "eth0"
  virtual_addresses = ["198.18.1.${count.index + 1}/16"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}
resource "lvs_virtual_server" "web" {
  count             = %[3]d
  name              = "web${count.index}"
  address           = "198.18.1.${floor(count.index / %[4]d) + 1}"
  port              = %[5]d + count.index
  forwarding_method = "nat"
  health_check      = { interval = "1h", http = { path = "/healthz?service=${count.index}" } }
  depends_on        = [lvs_vrrp_instance.vip]
}
resource "lvs_real_server_group" "web" {
  count          = %[3]d
  virtual_server = lvs_virtual_server.web[count.index].name
  servers        = { "198.18.0.21:80" = {}, "198.18.0.22:80" = {} }
}
`

// measureTerraform compares the CPU time of the agents and of the provider for each command.
func (c *comparison) measureTerraform(ctx context.Context, r *bench.Report) error {
	var all []growth
	var memory []bench.Values

	for _, b := range c.builds {
		var peak float64
		g, err := measureGrowth(b.name, c.services/factor, func(services int) (used costs, err error) {
			err = c.withSite(ctx, b.memoryAgent(), func(s *site) error {
				used, peak, err = c.runTerraform(ctx, s, b, services)
				return err
			})
			return used, err
		})
		if err != nil {
			return err
		}
		all, memory = append(all, g), append(memory, bench.Peer(b.name, peak))
	}

	reportGrowth(r, c.services/factor, all)
	r.Add(fmt.Sprintf("%d services: peak memory of the provider", c.services), bench.Bytes, bench.Bound{Below: maxProviderMemory}, memory...)
	return nil
}

// runTerraform applies, plans and destroys a configuration. It also returns the provider's peak memory.
func (c *comparison) runTerraform(ctx context.Context, s *site, b build, services int) (used costs, peak float64, err error) {
	provider := timedProvider{dir: filepath.Join(s.Agent.Dir, "provider")}
	source := filepath.Join(s.Agent.Dir, "source")
	text := fmt.Sprintf(configuration, s.D1.Endpoint, s.D2.Endpoint, services, servicesPerVIP, firstPort)

	err = errors.Join(s.startAgents(ctx), provider.install(b), os.Mkdir(source, 0o700), os.WriteFile(filepath.Join(source, "main.tf"), []byte(text), 0o600))
	if err != nil {
		return nil, 0, err
	}
	tf, err := director.DevelopTerraform(s.Client, c.terraform, provider.path(), source, s.SharedDir, s.TerraformVariables())
	if err != nil {
		return nil, 0, err
	}

	for _, command := range [][]string{{"apply", "-auto-approve"}, {"plan", "-detailed-exitcode"}, {"destroy", "-auto-approve"}} {
		before := s.cpu()
		if output, err := tf.Run(ctx, command...); err != nil {
			return nil, 0, fmt.Errorf("terraform %s: %w\n%s", command[0], err, output[max(0, len(output)-2000):])
		}
		agents := s.cpu() - before

		cpu, memory, err := provider.takeUsage()
		if err != nil {
			return nil, 0, err
		}
		used, peak = append(used, cost{command[0] + ", agents", agents}, cost{command[0] + ", provider", cpu}), max(peak, memory)
	}
	return used, peak, nil
}

// timedProvider is a directory with a script that runs the provider under GNU time.
type timedProvider struct{ dir string }

func (p timedProvider) path() string { return filepath.Join(p.dir, providerName) }

func (p timedProvider) log() string { return filepath.Join(p.dir, "usage") }

func (p timedProvider) install(b build) error {
	script := fmt.Sprintf("#!/bin/sh\nexec time --quiet --append --output %q --format '%%U %%S %%M' %q\n", p.log(), filepath.Join(b.bin, providerName))
	return errors.Join(os.Mkdir(p.dir, 0o700), os.WriteFile(p.path(), []byte(script), 0o700))
}

// takeUsage returns the CPU time and the peak memory of the processes since the last call.
func (p timedProvider) takeUsage() (cpu time.Duration, peak float64, err error) {
	text, err := os.ReadFile(p.log())
	if err != nil {
		return 0, 0, err
	}

	for line := range strings.Lines(string(text)) {
		var user, system, kibibytes float64
		if _, err := fmt.Sscan(line, &user, &system, &kibibytes); err != nil {
			return 0, 0, fmt.Errorf("read the provider's usage %q: %w", line, err)
		}
		cpu += time.Duration((user + system) * float64(time.Second))
		peak = max(peak, kibibytes*1024)
	}
	return cpu, peak, os.Remove(p.log())
}
