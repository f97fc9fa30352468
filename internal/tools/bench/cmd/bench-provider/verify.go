package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	labdirector "github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// Every real server takes responseTime to respond, so that a check round stands out from the noise.
	responseTime = 1500 * time.Millisecond
	checkTimeout = 2 * time.Second
)

const checkedService = `
terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
variable "token" {}
variable "ca_cert_file" {}
variable "path" {}
variable "verify" { type = bool }
provider "lvs" {
  directors      = { d1 = { endpoint = %q }, d2 = { endpoint = %q } }
  token          = var.token
  ca_cert_file   = var.ca_cert_file
  verify_changes = var.verify
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "nat"
  health_check      = { interval = "10s", timeout = %q, http = { path = var.path } }
}
resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers        = %s
}
`

// measureVerification changes the health check of a large service with and without verification. The checks are real,
// so it runs its own directors in network namespaces, which needs root.
func measureVerification(ctx context.Context, c *cluster, r *bench.Report) (err error) {
	dir := filepath.Join(c.dir, "pair")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	pair, err := fixture.NewPair(ctx, fixture.Config{Binary: filepath.Join(c.bin, "lvs-agent-memoryipvs"), Dir: dir, Readers: true})
	if err != nil {
		return err
	}
	servers := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if time.Sleep(responseTime); !strings.HasPrefix(r.URL.Path, "/ok") {
			w.WriteHeader(http.StatusNotFound)
		}
	})}
	defer func() { err = errors.Join(err, servers.Close(), pair.Close()) }()
	for _, d := range pair.Directors {
		if err := startWithServers(ctx, d, servers); err != nil {
			return err
		}
	}
	tf, err := c.terraformFor(pair, fmt.Sprintf(checkedService, pair.D1.Endpoint, pair.D2.Endpoint, checkTimeout, pool(c.servers)))
	if err != nil {
		return err
	}
	return compareApplies(ctx, c, tf, r)
}

// startWithServers starts a director whose own host responds for all real servers.
func startWithServers(ctx context.Context, d *labdirector.Director, servers *http.Server) error {
	if _, err := d.Host.Output(ctx, "ip", "route", "add", "local", "10.0.0.0/8", "dev", "lo"); err != nil {
		return err
	}
	listener, err := d.Host.Listen(ctx, "tcp", ":80")
	if err != nil {
		return err
	}
	go func() { _ = servers.Serve(listener) }() // runs until the caller closes servers
	return d.Start(ctx)
}

func compareApplies(ctx context.Context, c *cluster, tf *labdirector.Terraform, r *bench.Report) (err error) {
	apply := func(path string, verify bool) float64 {
		start := time.Now()
		output, failure := tf.Run(ctx, "apply", "-auto-approve", "-var", "path="+path, "-var", fmt.Sprint("verify=", verify))
		took := time.Since(start).Seconds()
		if (failure == nil) != strings.HasPrefix(path, "/ok") {
			err = errors.Join(err, fmt.Errorf("unexpected result of the apply with path %s:\n%s", path, output))
		}
		time.Sleep(2 * checkTimeout) // the first round of the stored check
		return took
	}
	apply("/ok", true)
	var verified, unverified, rounds, rejected []float64
	for i := range c.times {
		without, with := apply(fmt.Sprint("/ok/a", i), false), apply(fmt.Sprint("/ok/b", i), true)
		unverified, verified = append(unverified, without), append(verified, with)
		rounds, rejected = append(rounds, (with-without)/checkTimeout.Seconds()), append(rejected, apply("/typo", true))
	}
	what := fmt.Sprintf("%d real servers that respond in %s, on two directors", c.servers, responseTime)
	r.Add(what+": apply of a new check", bench.Seconds, bench.Bound{}, bench.Ours(verified...), bench.Peer("verify_changes = false", unverified...))
	r.Add(fmt.Sprintf("  additional check rounds of %s", checkTimeout), bench.Number, bench.Bound{Below: 2}, bench.Ours(rounds...))
	r.Add("  rejection of a wrong path", bench.Seconds, bench.Bound{}, bench.Ours(rejected...))
	return err
}
