// Package metric exports values that are read at each scrape, so that a metric's name, help and value are in one place.
package metric

import "github.com/prometheus/client_golang/prometheus"

// Collector sends the current values. It is an unchecked collector, because its metrics depend on the state.
type Collector func(Emitter)

// Describe implements prometheus.Collector.
func (Collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c Collector) Collect(ch chan<- prometheus.Metric) { c(ch) }

// Emitter sends metrics. Labels are given as name, value, name, value.
type Emitter chan<- prometheus.Metric

// Gauge sends a gauge.
func (e Emitter) Gauge(name, help string, value float64, labels ...string) {
	e.send(name, help, prometheus.GaugeValue, value, labels)
}

// Counter sends a counter.
func (e Emitter) Counter(name, help string, value uint64, labels ...string) {
	e.send(name, help, prometheus.CounterValue, float64(value), labels)
}

// Histogram sends a histogram with cumulative buckets.
func (e Emitter) Histogram(name, help string, count uint64, sum float64, buckets map[float64]uint64) {
	e <- prometheus.MustNewConstHistogram(prometheus.NewDesc(name, help, nil, nil), count, sum, buckets)
}

func (e Emitter) send(name, help string, kind prometheus.ValueType, value float64, labels []string) {
	var names, values []string
	for i := 0; i+1 < len(labels); i += 2 {
		names, values = append(names, labels[i]), append(values, labels[i+1])
	}
	e <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil), kind, value, values...)
}
