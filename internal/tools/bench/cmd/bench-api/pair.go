package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	interval       = 100 * time.Millisecond
	activePriority = 150
	backupPriority = 100
)

// pair is the shared fixture with d1 active and its adverts recorded.
type pair struct {
	*fixture.Pair
	adverts *adverts
	tls     *tls.Config
}

// newPair starts two directors with the same virtual routers and virtual servers, and returns when d1 is active.
func newPair(ctx context.Context, s settings, dir string) (_ *pair, err error) {
	p := &pair{}
	if p.Pair, err = bench.NewPair(ctx, s.agent, dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	if p.adverts, err = receiveAdverts(p.D1.Host); err != nil {
		return nil, err
	}
	if p.tls, err = clientTLS(p.Agent.CA); err != nil {
		return nil, err
	}
	if err := bench.AddServers(ctx, p.Pair); err != nil {
		return nil, err
	}
	desired := bench.Services(netip.MustParseAddr("198.18.1.1"), s.services, s.servers)
	bench.CheckServers(desired, bench.ServersPort, time.Minute)

	for _, d := range []struct {
		*director.Director
		partner  *director.Director
		priority int
	}{{p.D1, p.D2, activePriority}, {p.D2, p.D1, backupPriority}} {
		if err := bench.WriteState(filepath.Join(d.StateDir(), "state.db"), desired); err != nil {
			return nil, err
		}
		if err := d.Start(ctx); err != nil {
			return nil, err
		}
		if err := bench.IntroducePartner(ctx, d.Director, d.partner); err != nil {
			return nil, err
		}
		for vrid := 1; vrid <= s.routers; vrid++ {
			body := fmt.Sprintf(
				`{"virtual_router_id":%d,"interface":"eth0","priority":%d,"advertisement_interval":%q,`+
					`"virtual_addresses":["198.18.1.%d/16"]}`, vrid, d.priority, interval, vrid)
			status, response, err := d.Call(ctx, http.MethodPut, "/v1/vrrp-instances/v"+strconv.Itoa(vrid), body)
			if err != nil || status != http.StatusCreated {
				return nil, errors.Join(err, fmt.Errorf("the agent answered %d %s", status, response))
			}
		}
		if err := p.adverts.waitForActive(ctx, s.routers, bench.Address1()); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func clientTLS(ca *lab.CA) (*tls.Config, error) {
	pem, err := os.ReadFile(ca.File())
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(pem)
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS13, ServerName: bench.Address1().String(),
		NextProtos: []string{"http/1.1"}}, nil
}

func (p *pair) close() error { return errors.Join(p.D1.Stop(), p.D2.Stop(), p.Close()) }
