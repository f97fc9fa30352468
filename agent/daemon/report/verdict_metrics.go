package report

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// servingMetrics exports the verdict on the cluster's services.
type servingMetrics struct {
	probe func(context.Context) (*spec.Serving, error)
}

// verdictMetrics are the metrics of one kind of object.
type verdictMetrics struct{ served, redundant *prometheus.Desc }

func newVerdictMetrics(served, redundant, noun, label string) verdictMetrics {
	return verdictMetrics{
		prometheus.NewDesc(served, "1 while the cluster serves the "+noun+", and 0 while it does not. Absent while that is unknown.",
			[]string{label}, nil),
		prometheus.NewDesc(redundant, "1 while the "+noun+" is served and a second director is ready for it. Absent while that is "+
			"unknown or does not apply.", []string{label}, nil),
	}
}

var (
	verdictMetricsOf = map[spec.Kind]verdictMetrics{
		spec.KindVirtualServer: newVerdictMetrics("lvs_virtual_server_served", "lvs_virtual_server_redundant", "service", spec.VirtualServerKind.Label),
		spec.KindVRRPInstance:  newVerdictMetrics("lvs_vrrp_instance_served", "lvs_vrrp_instance_redundant", "VIP", spec.VRRPInstanceKind.Label),
		spec.KindAnycastAddress: newVerdictMetrics("lvs_anycast_address_served", "lvs_anycast_address_redundant", "VIP",
			spec.AnycastAddressKind.Label),
	}
	problemsMetric = prometheus.NewDesc("lvs_serving_problems",
		"Number of services, VIPs or directors with this problem, as seen from this director.", []string{"code"}, nil)
)

// collectTimeout keeps a stalled agent from blocking its other metrics.
const collectTimeout = 5 * time.Second

// Describe implements prometheus.Collector.
func (servingMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range verdictMetricsOf {
		ch <- m.served
		ch <- m.redundant
	}
	ch <- problemsMetric
}

// Collect implements prometheus.Collector.
func (m servingMetrics) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), collectTimeout)
	defer cancel()
	report, err := m.probe(ctx)
	if err != nil {
		return
	}

	counts := map[spec.WarningCode]float64{spec.WarningDirectorUnreachable: 0}
	for _, kind := range spec.ServingProblems() {
		counts[kind.Code] = 0
	}

	for _, w := range report.Problems.OfKind("") {
		counts[w.Code]++
	}
	for kind, metrics := range verdictMetricsOf {
		for name, v := range report.Verdicts(kind) {
			metrics.collect(ch, name, v)
			for _, code := range v.Problems {
				counts[code]++
			}
		}
	}

	for code, n := range counts {
		ch <- prometheus.MustNewConstMetric(problemsMetric, prometheus.GaugeValue, n, string(code))
	}
}

func (m verdictMetrics) collect(ch chan<- prometheus.Metric, name string, v spec.ServiceVerdict) {
	values := map[spec.Verdict]float64{spec.VerdictYes: 1, spec.VerdictNo: 0}
	for desc, answer := range map[*prometheus.Desc]*spec.Answer{m.served: &v.Served, m.redundant: v.Redundant} {
		if answer != nil && answer.Verdict != spec.VerdictUnknown {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, values[answer.Verdict], name)
		}
	}
}
