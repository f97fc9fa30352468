package mistaketest

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var healthyFor = flag.Duration("healthy", 10*time.Second, "how long TestHealthyPairRaisesNoAlarm runs")

// The pair has a virtual server and a local service, and gets a correct edit of each every half minute.
func TestHealthyPairRaisesNoAlarm(t *testing.T) {
	testmark.Long(t)
	s := newSite(t, ipv4, strings.Replace(instance+service, "# instance", "service_ports = [8080]\n# instance", 1))
	traffic.ServeWeb(t, s.D1.Host, 8080)
	traffic.ServeWeb(t, s.D2.Host, 8080)
	lab.Eventually(t, "the local service has a witness", func() bool {
		all, _ := s.verdict(t)
		return all.VRRPInstances["web"].Path.Reason == spec.ReasonWitnessed
	})
	// Either director may have been active before the local service was listening.
	earlier1, earlier2, edits := len(s.D1.Log()), len(s.D2.Log()), 0
	for end := time.Now().Add(*healthyFor); time.Now().Before(end); time.Sleep(min(30*time.Second, time.Until(end))) {
		edits++
		s.mustApply(t, "weight = 1", fmt.Sprint("weight = ", 1+edits), "# instance", fmt.Sprintf(`virtual_routes = [{ destination = "198.18.%d.0/24" }]`, edits%256))
	}
	for d, log := range map[*director.Director]string{s.D1: s.D1.Log()[earlier1:], s.D2: s.D2.Log()[earlier2:]} {
		if alarms := strings.Count(log, "clients cannot connect"); alarms > 0 {
			t.Errorf("%s has raised %d alarms", d.Host.Name(), alarms)
		}
	}
	handshakes, err := s.D1.Metric(t.Context(), "lvs_witness_handshakes_total")
	if err != nil || handshakes == "0" {
		t.Errorf("d1 had %s handshakes: %v", handshakes, err)
	}
	t.Logf("RESULT %d applies and %s handshakes; the client lost %d requests", edits, handshakes, s.client.Failures())
}
