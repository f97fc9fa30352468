package httpapi

import (
	"bufio"
	"fmt"
	"math"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// seriesWriter writes metrics with very many series. For every metric call begin, add for each series, and end.
//
// It streams the text format itself, because expfmt needs a whole metric in memory and validates the names of each series.
type seriesWriter struct {
	out    *bufio.Writer
	format expfmt.Format
	wanted func(name string) bool

	family *dto.MetricFamily
	labels []string
	// header is the text that precedes the first series.
	header       string
	isText, skip bool
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// begin starts a metric. It needs at least one label, in alphabetical order, and a help text without special characters.
func (w *seriesWriter) begin(name, help string, counter bool, labels []string) {
	kind := dto.MetricType_GAUGE
	if counter {
		kind = dto.MetricType_COUNTER
	}

	w.family = &dto.MetricFamily{Name: &name, Help: &help, Type: &kind}
	w.labels = labels
	w.header = fmt.Sprintf("# HELP %s %s\n# TYPE %[1]s %[3]s\n", name, help, strings.ToLower(kind.String()))
	w.isText = w.format.FormatType() == expfmt.TypeTextPlain
	w.skip = !w.wanted(name)
}

// add adds a series with the values of its labels. It skips NaN.
func (w *seriesWriter) add(value float64, labels ...string) {
	switch {
	case w.skip || math.IsNaN(value):
	case w.isText:
		w.writeLine(value, labels)
	default:
		s := &dto.Metric{Gauge: &dto.Gauge{Value: new(value)}}
		if w.family.GetType() == dto.MetricType_COUNTER {
			s.Gauge, s.Counter = nil, &dto.Counter{Value: s.Gauge.Value}
		}
		for i, label := range labels {
			s.Label = append(s.Label, &dto.LabelPair{Name: &w.labels[i], Value: &label})
		}
		w.family.Metric = append(w.family.Metric, s)
	}
}

func (w *seriesWriter) writeLine(value float64, labels []string) {
	line := append(w.out.AvailableBuffer(), w.header...)
	line = append(line, w.family.GetName()...)

	separator := "{"
	for i, label := range labels {
		for _, part := range [...]string{separator, w.labels[i], `="`, labelEscaper.Replace(label)} {
			line = append(line, part...)
		}
		separator = `",`
	}

	line = strconv.AppendFloat(append(line, `"} `...), value, 'g', -1, 64)
	_, _ = w.out.Write(append(line, '\n')) // end returns the error
	w.header = ""
}

// end finishes a metric, and returns the first error so far.
func (w *seriesWriter) end() error {
	if len(w.family.Metric) > 0 {
		if err := expfmt.NewEncoder(w.out, w.format).Encode(w.family); err != nil {
			return err
		}
	}
	return w.out.Flush()
}
