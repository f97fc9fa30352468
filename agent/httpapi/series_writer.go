package httpapi

import (
	"bytes"
	"io"
	"math"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// maxChunk is how many series of a metric are buffered in the text format. The other formats are length-prefixed, and need
// the whole metric.
const maxChunk = 256

// seriesWriter writes metrics of very many series each. For every metric call begin, add for each series, and end.
type seriesWriter struct {
	out    io.Writer
	format expfmt.Format
	wanted func(name string) bool

	labels []string
	chunk  dto.MetricFamily // some series of the metric
	series []*dto.Metric    // those of chunk, and others to use again
	later  bool             // the metric has begun in an earlier chunk
	skip   bool             // it is not wanted
	text   bytes.Buffer
	err    error
}

// begin starts a metric. Its labels must be in alphabetical order.
func (w *seriesWriter) begin(name, help string, counter bool, labels []string) {
	kind := dto.MetricType_GAUGE
	if counter {
		kind = dto.MetricType_COUNTER
	}
	w.chunk = dto.MetricFamily{Name: &name, Help: &help, Type: &kind}
	w.labels, w.series, w.later, w.skip = labels, nil, false, !w.wanted(name)
}

// add adds a series with the values of its labels. It skips NaN.
func (w *seriesWriter) add(value float64, labels ...string) {
	if w.skip || w.err != nil || math.IsNaN(value) {
		return
	}
	n := len(w.chunk.Metric)
	if n == maxChunk && w.format.FormatType() == expfmt.TypeTextPlain {
		w.flush()
		n = 0
	}
	if n == len(w.series) {
		w.series = append(w.series, w.newSeries())
	}
	s := w.series[n]
	for i, label := range labels {
		*s.Label[i].Value = label
	}
	if s.Counter != nil {
		*s.Counter.Value = value
	} else {
		*s.Gauge.Value = value
	}
	w.chunk.Metric = w.series[:n+1]
}

func (w *seriesWriter) newSeries() *dto.Metric {
	s := &dto.Metric{}
	for _, name := range w.labels {
		s.Label = append(s.Label, &dto.LabelPair{Name: &name, Value: new(string)})
	}
	if w.chunk.GetType() == dto.MetricType_COUNTER {
		s.Counter = &dto.Counter{Value: new(float64)}
	} else {
		s.Gauge = &dto.Gauge{Value: new(float64)}
	}
	return s
}

// end finishes a metric, and returns the first error so far.
func (w *seriesWriter) end() error {
	if len(w.chunk.Metric) > 0 {
		w.flush()
	}
	return w.err
}

// flush writes the chunk.
func (w *seriesWriter) flush() {
	w.text.Reset()
	if w.err == nil {
		w.err = expfmt.NewEncoder(&w.text, w.format).Encode(&w.chunk)
	}
	text := w.text.Bytes()
	if w.later { // the TYPE line appears once, before the first series
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	if w.err == nil {
		_, w.err = w.out.Write(text)
	}
	w.chunk.Metric, w.chunk.Help, w.later = nil, nil, true
}
