package sim

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/demo"
)

// ShowDemo runs the demo on a simulated pair, with the real clock and real Terraform.
func ShowDemo(ctx context.Context, out io.Writer) error {
	var log lab.LogBuffer
	return withWorld(ctx, 1, edit.Layout{Topology: edit.Pair}, "", &log, func(ctx context.Context, w *world) error {
		d1, d2 := demoDirector{w.director("d1"), &log}, demoDirector{w.director("d2"), &log}
		api1, api2 := d1.exposeAPI(), d2.exposeAPI()
		defer api1.Close()
		defer api2.Close()

		directors := fmt.Sprintf("{d1 = {endpoint = %q, priority = 150}, d2 = {endpoint = %q, priority = 100}}", api1.URL, api2.URL)
		probe := traffic.NewProbe(nil, demo.Service, demo.RequestInterval)
		return demo.Show(ctx, demo.Site{
			Description: "in a simulation (no real kernel)", D1: d1, D2: d2,
			Dir: w.dir, Variables: map[string]string{"token": string(model.Admin), "directors": directors},
			RunClient: func(ctx context.Context) error { return w.sendRequests(ctx, probe) }, Probe: probe,
		}, out)
	})
}

// sendRequests is the demo's client. Unlike Connect, it does not retransmit, so that it sees every loss.
func (w *world) sendRequests(ctx context.Context, probe *traffic.Probe) error {
	for port := uint16(1024); ; port++ {
		from := netip.AddrPortFrom(model.HostAddress(1), port)
		c := &connection{world: w, key: memsync.Key{Protocol: spec.TCP, Client: from, Virtual: demo.Service}}
		server, err := c.send(syn)
		if err == nil {
			c.Close()
		}
		probe.Record(time.Now(), server, err)

		if err := lab.Sleep(ctx, demo.RequestInterval); err != nil {
			return err
		}
	}
}

// demoDirector implements demo.Director.
type demoDirector struct {
	*director
	log *lab.LogBuffer
}

// exposeAPI forwards a port on the host's loopback interface to the agent, for Terraform's process.
func (d demoDirector) exposeAPI() *httptest.Server {
	return httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: d.api().String()}) },
		Transport: &http.Transport{DialContext: d.world.streams.Dialer(operator), DisableKeepAlives: true},
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // the provider cancels requests on purpose
	})
}

func (d demoDirector) Table(context.Context) (string, error) {
	rows, err := d.director.Table()
	slices.Sort(rows)
	return strings.Join(rows, "\n"), err
}

func (d demoDirector) Call(ctx context.Context, method, path, body string) (int, string, error) {
	return d.director.Call(ctx, model.Admin, method, path, body, nil)
}

func (d demoDirector) Log() string { return d.log.String() }
