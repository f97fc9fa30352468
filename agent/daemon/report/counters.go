package report

import (
	"context"
	"net/netip"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/metric"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Collectors returns the metrics that are not derived from the status. probe returns the verdict on the cluster.
func (r *Reporter) Collectors(probe func(context.Context) (*spec.Serving, error)) []prometheus.Collector {
	return []prometheus.Collector{servingMetrics{probe}, counterCollector{r.emitCounters}}
}

type counterCollector struct{ metric.Collector }

// Describe derives the descriptions from sample values, because a metric with labels may have no series yet.
func (counterCollector) Describe(ch chan<- *prometheus.Desc) {
	prometheus.DescribeByCollect(metric.Collector(func(e metric.Emitter) {
		emitReconcilers(e, drift.Metrics{Drift: map[string]uint64{"": 0}})
		emitChecks(e, check.Metrics{})
		emitLateness(e, vrrp.Lateness{})
		emitAddresses(e, spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{"": {VirtualAddresses: []netip.Prefix{{}}}}})
		emitWitness(e, 0)
		emitNetwork(e, "", spec.NetworkState{})
		emitDrain(e, "", spec.VIPDrain{}, 0)
		emitDrops(e, "", "", 0)
		emitUnanswered(e, "", "", "")
	}), ch)
}

// emitCounters sends the components' counters.
func (r *Reporter) emitCounters(e metric.Emitter) {
	emitReconcilers(e, r.Balancer.Metrics(), r.Settings.Metrics(), r.Rules.Metrics())
	emitChecks(e, r.Checker.Metrics())
	emitLateness(e, r.Engine.Lateness())
	emitAddresses(e, r.Store.Desired())
	emitWitness(e, r.Witness.Probes())
	for name, v := range r.Running().VRRPInstances {
		emitNetwork(e, name, r.Reach.State(name))
		if v.DrainTimeout != nil {
			emitDrain(e, name, r.Drains.Status(name), r.Drains.Resets(name))
		}
	}
	for name, finding := range r.RealServers.Findings() {
		for server, problem := range finding.Servers {
			emitUnanswered(e, name, server.String(), problem.Reason)
		}
	}
	for name, drops := range r.Rules.Drops() {
		emitDrops(e, name, "not_allowed", drops.NotAllowed)
		emitDrops(e, name, "over_rate", drops.OverRate)
	}
}

func emitDrops(e metric.Emitter, service, reason string, packets uint64) {
	e.Counter("lvs_client_packets_dropped_total", "Packets that a virtual server's clients attribute has dropped.",
		packets, "virtual_server", service, "reason", reason)
}

func emitWitness(e metric.Emitter, handshakes uint64) {
	e.Counter("lvs_witness_handshakes_total", "Answered handshakes that other directors have made with this director's VIPs. IPVS counts them as connections.",
		handshakes)
}

func emitReconcilers(e metric.Emitter, all ...drift.Metrics) {
	var writes, failures uint64
	for _, m := range all {
		writes += m.Writes
		failures += m.Failures
		for field, n := range m.Drift { // no two reconcilers have a field in common
			e.Counter("lvs_ipvs_drift_total", "Fields of the IPVS table, the IPVS settings or the agent's nftables rules that another program changed.",
				n, "field", field)
		}
	}

	e.Counter("lvs_ipvs_writes_total", "Writes to the kernel that changed its IPVS table, the IPVS settings or the agent's nftables rules.",
		writes)
	e.Counter("lvs_ipvs_failures_total", "Failed attempts to write the IPVS table, the IPVS settings or the agent's nftables rules.",
		failures)
}

func emitChecks(e metric.Emitter, m check.Metrics) {
	e.Counter("lvs_check_rounds_total", "Completed check rounds. Identical checks of one address count once.", m.Rounds)
	e.Counter("lvs_check_rounds_skipped_total", "Check rounds skipped because the previous round was still running.", m.Skipped)
	e.Counter("lvs_check_rounds_stuck_total", "Check rounds that kept running past their timeout.", m.Stuck)
	e.Counter("lvs_check_local_errors_total", "Check rounds that could not run because the director lacked a resource.", m.LocalErrors)
	e.Gauge("lvs_check_rounds_under_way", "Check rounds in progress.", float64(m.UnderWay))
	e.Gauge("lvs_check_rounds_limit", "Maximum number of concurrent check rounds, derived from the open file limit.", float64(m.Limit))
	e.Gauge("lvs_check_series", "Number of distinct checks. Identical checks of one address count once.", float64(m.Series))
	e.Histogram("lvs_check_lateness_ratio", "Start delay of check rounds, as a fraction of their interval.",
		m.Lateness.Count, m.Lateness.Sum, m.Lateness.Buckets)
}

// emitLateness converts to seconds, the base unit of Prometheus.
func emitLateness(e metric.Emitter, l vrrp.Lateness) {
	buckets := make(map[float64]uint64, len(l.Buckets))
	for bound, count := range l.Buckets {
		buckets[bound.Seconds()] = count
	}
	e.Histogram("lvs_vrrp_advert_lateness_seconds", "Delay between the scheduled and actual send time of adverts.",
		l.Count, l.Sum.Seconds(), buckets)
}

// emitAddresses sends the virtual addresses of all instances. Every director has the same ones.
func emitAddresses(e metric.Emitter, d spec.Desired) {
	for name, v := range d.VRRPInstances {
		for iface, addresses := range v.AddressesOn() {
			for _, a := range addresses {
				e.Gauge("lvs_vrrp_address_info", "Always 1. The labels identify a VIP of the VRRP instance.", 1,
					"instance", name, "address", a.Addr().String(), "interface", iface, "virtual_router_id", strconv.Itoa(v.VirtualRouterID))
			}
		}
	}
}
