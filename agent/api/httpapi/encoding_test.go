package httpapi

import (
	"context"
	"net/http/httptest"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// busyDirector has traffic, and is its own partner.
type busyDirector struct {
	noPartners
	reader *peers.Reader
}

func (d *busyDirector) Cluster(ctx context.Context) spec.Cluster { return d.reader.Ask(ctx) }

func (*busyDirector) Status(context.Context) spec.Status {
	return spec.Status{Name: "d1", Version: "1", VirtualServers: busyServices()}
}

func TestTrafficIsOmittedOnlyForTheRequestsThatAsk(t *testing.T) {
	t.Parallel()
	d := &busyDirector{}
	config := newUnstartedFixture().config()
	config.Partners, config.Snapshots.Status = d, d.Status
	server := httptest.NewServer(Routes(config))
	defer server.Close()
	api, err := client.New(client.Config{Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	d.reader = peers.NewReader(peers.Config{Self: api, Partners: d.Told})
	arrived := share.Arrive(t.Context()) // such requests may share any of the reads below
	for _, omit := range []bool{true, false} {
		shared := d.Cluster(client.OmitTraffic(arrived, omit))
		remote, err := api.Cluster(client.OmitTraffic(t.Context(), omit))
		if err != nil {
			t.Fatal(err)
		}
		for _, cluster := range []spec.Cluster{shared, *remote} {
			got := cluster.Directors[0].Status.VirtualServers["web"].RealServers["[2001:db8::21]:80"]
			if (got.Traffic == spec.Traffic{}) != omit || got.PersistentConnections != 7 {
				t.Errorf("omit %t: %+v", omit, got)
			}
		}
	}
}
