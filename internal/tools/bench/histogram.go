package bench

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Histogram is a Prometheus histogram: counts[i] observations were at most bounds[i].
type Histogram struct{ bounds, counts []float64 }

// ReadHistogram finds a histogram without labels in an agent's metrics.
func ReadHistogram(metrics, name string) (h Histogram, err error) {
	for line := range strings.Lines(metrics) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), name+`_bucket{le="`)
		if !ok {
			continue
		}
		bound, count, _ := strings.Cut(rest, `"} `)
		numbers := [2]float64{}
		for i, text := range []string{bound, count} {
			if numbers[i], err = strconv.ParseFloat(text, 64); err != nil {
				return Histogram{}, fmt.Errorf("read %s: %w", line, err)
			}
		}
		h.bounds, h.counts = append(h.bounds, numbers[0]), append(h.counts, numbers[1])
	}
	if len(h.bounds) == 0 {
		return Histogram{}, fmt.Errorf("the agent has no metric %s", name)
	}
	return h, nil
}

// Since returns what was added to an earlier reading.
func (h Histogram) Since(before Histogram) Histogram {
	added := Histogram{bounds: h.bounds}
	for i := range h.counts {
		added.counts = append(added.counts, h.counts[i]-before.counts[i])
	}
	return added
}

// quantile returns the bound of the first bucket that holds that share of all.
func (h Histogram) quantile(share float64) float64 {
	for i, count := range h.counts {
		if count >= share*h.counts[len(h.counts)-1] {
			return h.bounds[i]
		}
	}
	return math.Inf(1)
}

// AddP99 adds the 99th percentile of one of the agent's histograms, in seconds. A histogram only yields a bucket boundary,
// so the label shows on which side of it the percentile lies.
func (r *Report) AddP99(metric string, bound Bound, h Histogram) {
	value, side := h.quantile(0.99), "at most"
	if math.IsInf(value, 1) && len(h.bounds) > 1 {
		value, side = h.bounds[len(h.bounds)-2], "more than"
	}
	r.Add(fmt.Sprintf("  p99 %s, %s", metric, side), Seconds, bound, Ours(value))
}
