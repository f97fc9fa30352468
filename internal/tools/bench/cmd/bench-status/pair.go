package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// pair is two directors that read each other. Requests go to the first one.
type pair struct {
	*fixture.Pair
	services int
	client   *http.Client
}

// newPair returns when all services are served and redundant.
func newPair(ctx context.Context, program, dir string, services int) (_ *pair, err error) {
	p := &pair{services: services}
	if p.Pair, err = bench.NewPair(ctx, program, dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	p.client = p.Agent.CA.Client(p.Client)
	p.client.Timeout = 0 // the page's stream stays open
	if err := errors.Join(bench.AddServers(ctx, p.Pair), p.start(ctx, p.D1, p.D2, 150), p.start(ctx, p.D2, p.D1, 100)); err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Second) {
		if err = p.get(ctx, "/servedz?redundant=true", io.Discard); err == nil || time.Now().After(deadline) {
			return p, err
		}
	}
}

func (p *pair) start(ctx context.Context, d, partner *director.Director, priority int) error {
	desired := bench.Services(netip.MustParseAddr("198.18.1.1"), p.services, serversPerService)
	bench.CheckServers(desired, bench.ServersPort, time.Hour) // more checks would hide the cost of watching
	if err := bench.WriteState(filepath.Join(d.StateDir(), "state.db"), desired); err != nil {
		return err
	}
	if err := d.Start(ctx); err != nil {
		return err
	}
	if err := bench.IntroducePartner(ctx, d, partner); err != nil {
		return err
	}

	const path = "/v1/vrrp-instances/web"
	body := fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"virtual_addresses":["198.18.1.1/16"]}`, priority)
	if status, response, err := d.Call(ctx, http.MethodPut, path, body); err != nil || status >= http.StatusMultipleChoices {
		return errors.Join(err, fmt.Errorf("PUT %s: %d %s", path, status, response))
	}
	return nil
}

// get copies a response. Any status but 200 is an error.
func (p *pair) get(ctx context.Context, path string, to io.Writer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.D1.Endpoint+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+p.Agent.Token)
	response, err := p.client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 500))
		return fmt.Errorf("GET %s: %s: %s", path, response.Status, text)
	}
	_, err = io.Copy(to, response.Body)
	return err
}

// statusCommand runs lvs-agent status --cluster on the first director.
func (p *pair) statusCommand(ctx context.Context) error {
	_, err := p.D1.Host.Output(ctx, p.Agent.Binary, "status", "--cluster", "--config", filepath.Join(filepath.Dir(p.D1.StateDir()), "agent.hcl"))
	return err
}

// reachesPartner requests /v1/cluster, and reports whether it shows both directors.
func (p *pair) reachesPartner(ctx context.Context) (bool, error) {
	var cluster struct {
		Directors []struct {
			Error string `json:"error"`
		} `json:"directors"`
	}
	in, out := io.Pipe()
	defer func() { _ = in.Close() }()
	go func() { out.CloseWithError(p.get(ctx, "/v1/cluster", out)) }()
	err := spec.DecodeAnswer(in, &cluster)
	return len(cluster.Directors) == 2 && cluster.Directors[1].Error == "", err
}

func (p *pair) cpu() time.Duration {
	return bench.UsageOf(p.D1.PID()).Time + bench.UsageOf(p.D2.PID()).Time
}

func (p *pair) close() error { return errors.Join(p.D1.Stop(), p.D2.Stop(), p.Close()) }
