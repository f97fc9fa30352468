// Command bench-nftables measures what a change of one source NAT service costs among 10 and among 1,000, on a kernel with
// IPVS and nftables. It exits with status 1 if the cost grows with their number.
// It also measures a change of one allowed network among 10 and among 10,000.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const few, many, changes = 10, 1000, 200

func main() { bench.Main("bench-nftables", run) }

func run(ctx context.Context) (int, error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	parts := bench.PartsFlag("nftables", []string{"change", "clients"}, []string{"change", "clients"})
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() || !lab.HasIPVS() {
		self, err := os.Executable()
		if err := errors.Join(err, lab.FindStockKernel()); err != nil {
			return 0, err
		}
		return lab.Guest{Stock: true}.Run(ctx, os.Stdout, append([]string{self}, os.Args[1:]...)...)
	}
	program, err := filepath.Abs(*agent)
	if err != nil {
		return 0, err
	}
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error { return measure(ctx, r, program, part) })
}

// measure alternates between two agents, so that load on the host affects both alike.
func measure(ctx context.Context, r *bench.Report, program, part string) (err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-nftables-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	p, err := fixture.NewPair(ctx, fixture.Config{Binary: program, Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	if part == "clients" {
		return measureClients(ctx, r, p)
	}
	var clients [2]api
	for i, services := range []int{few, many} {
		if clients[i], err = start(ctx, p, p.Directors[i], services); err != nil {
			return err
		}
	}
	var seconds [2][]float64
	for n := range changes {
		for i, c := range clients {
			began := time.Now()
			if err := c.put(ctx, 1+n%few, 2+n/few); err != nil {
				return err
			}
			seconds[i] = append(seconds[i], time.Since(began).Seconds())
		}
	}
	amongFew, amongMany := bench.Ours(seconds[0]...).Median(), bench.Ours(seconds[1]...).Median()
	r.Add("Change the source NAT address of one of 10 services", bench.Seconds, bench.Bound{}, bench.Ours(amongFew))
	r.Add("  one of 1,000", bench.Seconds, bench.Bound{}, bench.Ours(amongMany))
	r.Add("  ratio", bench.Number, bench.Bound{Below: 1.5}, bench.Ours(amongMany/amongFew))
	return nil
}

// api is one connection to an agent, so that TLS handshakes do not hide the cost of a change.
type api struct {
	client          *http.Client
	endpoint, token string
}

// start starts an agent with some services.
func start(ctx context.Context, p *fixture.Pair, d *director.Director, services int) (api, error) {
	c := api{p.Agent.CA.Client(d.Host), d.Endpoint, p.Agent.Token}
	if transport, ok := c.client.Transport.(*http.Transport); ok {
		transport.DisableKeepAlives = false
	}
	err := d.Start(ctx)
	for port := 1; port <= services && err == nil; port++ {
		err = c.put(ctx, port, 1)
	}
	return c, err
}

// put writes the service on a port, with a source NAT address that ends in source.
func (c api) put(ctx context.Context, port, source int) error {
	return c.putService(ctx, port, fmt.Sprintf(`{"address":"192.0.2.100","port":%d,"forwarding_method":"nat","source_nat":{"address":"203.0.113.%d"}}`, port, source))
}

func (c api) putService(ctx context.Context, port int, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("%s/v1/virtual-servers/s%d", c.endpoint, port), strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	reply, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s", response.Status, reply)
	}
	return errors.Join(err, response.Body.Close())
}
