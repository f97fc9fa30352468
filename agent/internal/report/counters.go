package report

import (
	"context"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Names of the metrics that the parts of the agent count.
const (
	metricWrites   = "lvs_ipvs_writes_total"
	metricDrift    = "lvs_ipvs_drift_total"
	metricFailures = "lvs_ipvs_failures_total"
	metricLateness = "lvs_vrrp_advert_lateness_seconds"
	metricAddress  = "lvs_vrrp_address_info"

	metricRounds        = "lvs_check_rounds_total"
	metricSkipped       = "lvs_check_rounds_skipped_total"
	metricStuck         = "lvs_check_rounds_stuck_total"
	metricLocalErrors   = "lvs_check_local_errors_total"
	metricUnderWay      = "lvs_check_rounds_under_way"
	metricRoundsLimit   = "lvs_check_rounds_limit"
	metricSeries        = "lvs_check_series"
	metricCheckLateness = "lvs_check_lateness_ratio"
)

// counters exports what the parts of the agent count.
type counters struct {
	checks                            checkCounters
	reconcilers                       []func() drift.Metrics
	engine                            *vrrp.Engine
	desired                           func() spec.Desired
	writes, drift, failures, lateness *prometheus.Desc
	address                           *prometheus.Desc
}

func newCounters(c *check.Checker, e *vrrp.Engine, desired func() spec.Desired, reconcilers ...func() drift.Metrics) counters {
	return counters{
		checks:      newCheckCounters(c),
		reconcilers: reconcilers,
		engine:      e,
		desired:     desired,
		writes:      prometheus.NewDesc(metricWrites, "Writes to the kernel that changed its IPVS table, the IPVS settings or the agent's nftables rules.", nil, nil),
		drift:       prometheus.NewDesc(metricDrift, "Fields of the IPVS table, the IPVS settings or the agent's nftables rules that another program changed.", []string{"field"}, nil),
		failures:    prometheus.NewDesc(metricFailures, "Failed attempts to write the IPVS table, the IPVS settings or the agent's nftables rules.", nil, nil),
		lateness:    prometheus.NewDesc(metricLateness, "Delay between the scheduled and actual send time of adverts.", nil, nil),
		address: prometheus.NewDesc(metricAddress, "Always 1. The labels identify a VIP of the VRRP instance.",
			[]string{"instance", "address", "interface", "virtual_router_id"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (c counters) Describe(ch chan<- *prometheus.Desc) {
	ch <- c.writes
	ch <- c.drift
	ch <- c.failures
	ch <- c.lateness
	ch <- c.address
	c.checks.describe(ch)
}

// Collect implements prometheus.Collector.
func (c counters) Collect(ch chan<- prometheus.Metric) {
	var writes, failures uint64
	for _, metrics := range c.reconcilers {
		m := metrics()
		writes, failures = writes+m.Writes, failures+m.Failures
		for field, n := range m.Drift { // no two reconcilers have a field in common
			ch <- prometheus.MustNewConstMetric(c.drift, prometheus.CounterValue, float64(n), field)
		}
	}
	ch <- prometheus.MustNewConstMetric(c.writes, prometheus.CounterValue, float64(writes))
	ch <- prometheus.MustNewConstMetric(c.failures, prometheus.CounterValue, float64(failures))
	ch <- histogram(c.lateness, c.engine.Lateness())
	c.checks.collect(ch)
	c.collectAddresses(ch)
}

// collectAddresses sends the virtual addresses of all instances. Every director has the same ones.
func (c counters) collectAddresses(ch chan<- prometheus.Metric) {
	for name, v := range c.desired().VRRPInstances {
		for iface, addresses := range v.AddressesOn() {
			for _, a := range addresses {
				ch <- prometheus.MustNewConstMetric(c.address, prometheus.GaugeValue, 1, name, a.Addr().String(), iface,
					strconv.Itoa(v.VirtualRouterID))
			}
		}
	}
}

// histogram converts to Prometheus' base unit.
func histogram(desc *prometheus.Desc, l vrrp.Lateness) prometheus.Metric {
	buckets := make(map[float64]uint64, len(l.Buckets))
	for bound, count := range l.Buckets {
		buckets[bound.Seconds()] = count
	}
	return prometheus.MustNewConstHistogram(desc, l.Count, l.Sum.Seconds(), buckets)
}

// checkCounters exports what the checker counts.
type checkCounters struct {
	checker                                                          *check.Checker
	rounds, skipped, stuck, local, underWay, limit, series, lateness *prometheus.Desc
}

func newCheckCounters(c *check.Checker) checkCounters {
	return checkCounters{
		checker:  c,
		rounds:   prometheus.NewDesc(metricRounds, "Completed check rounds. Identical checks of one address count once.", nil, nil),
		skipped:  prometheus.NewDesc(metricSkipped, "Check rounds skipped because the previous round was still running.", nil, nil),
		stuck:    prometheus.NewDesc(metricStuck, "Check rounds that kept running past their timeout.", nil, nil),
		local:    prometheus.NewDesc(metricLocalErrors, "Check rounds that could not run because the director lacked a resource.", nil, nil),
		underWay: prometheus.NewDesc(metricUnderWay, "Check rounds in progress.", nil, nil),
		limit:    prometheus.NewDesc(metricRoundsLimit, "Maximum number of concurrent check rounds, derived from the open file limit.", nil, nil),
		series:   prometheus.NewDesc(metricSeries, "Number of distinct checks. Identical checks of one address count once.", nil, nil),
		lateness: prometheus.NewDesc(metricCheckLateness, "Start delay of check rounds, as a fraction of their interval.", nil, nil),
	}
}

func (c checkCounters) describe(ch chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{c.rounds, c.skipped, c.stuck, c.local, c.underWay, c.limit, c.series, c.lateness} {
		ch <- desc
	}
}

func (c checkCounters) collect(ch chan<- prometheus.Metric) {
	m := c.checker.Metrics()
	ch <- prometheus.MustNewConstMetric(c.rounds, prometheus.CounterValue, float64(m.Rounds))
	ch <- prometheus.MustNewConstMetric(c.skipped, prometheus.CounterValue, float64(m.Skipped))
	ch <- prometheus.MustNewConstMetric(c.stuck, prometheus.CounterValue, float64(m.Stuck))
	ch <- prometheus.MustNewConstMetric(c.local, prometheus.CounterValue, float64(m.LocalErrors))
	ch <- prometheus.MustNewConstMetric(c.underWay, prometheus.GaugeValue, float64(m.UnderWay))
	ch <- prometheus.MustNewConstMetric(c.limit, prometheus.GaugeValue, float64(m.Limit))
	ch <- prometheus.MustNewConstMetric(c.series, prometheus.GaugeValue, float64(m.Series))
	ch <- prometheus.MustNewConstHistogram(c.lateness, m.Lateness.Count, m.Lateness.Sum, m.Lateness.Buckets)
}

// Collectors returns the metrics that are not made from the status. probe returns the verdict on the cluster.
func (r *Reporter) Collectors(probe func(context.Context) (*spec.Serving, error)) []prometheus.Collector {
	return []prometheus.Collector{
		newCounters(r.Checker, r.Engine, r.Store.Desired, r.Balancer.Metrics, r.Settings.Metrics, r.Rules.Metrics), servingMetrics{probe},
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "lvs_witness_handshakes_total",
			Help: "Answered handshakes that other directors have made with this director's VIPs. IPVS counts them as connections.",
		}, func() float64 { return float64(r.Witness.Probes()) }),
	}
}
