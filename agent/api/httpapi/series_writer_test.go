package httpapi

import (
	"bufio"
	"bytes"
	"math"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

func TestTextSeriesEqualThoseOfExpfmt(t *testing.T) {
	t.Parallel()
	protobuf := expfmt.NewFormat(expfmt.TypeProtoDelim)
	for _, m := range serverMeasures() {
		write := func(format expfmt.Format) *bytes.Buffer {
			var out bytes.Buffer
			w := seriesWriter{out: bufio.NewWriterSize(&out, 16), format: format, wanted: func(string) bool { return true }}
			w.begin(m.name, m.help, m.counter, []string{"a", "b"})
			for _, value := range []float64{math.NaN(), 0, 1, 0.0015, 1 << 63, math.Inf(1)} {
				w.add(value, "", "\"} 1\n\\ é")
			}
			if err := w.end(); err != nil {
				t.Fatal(err)
			}
			return &out
		}
		var family dto.MetricFamily
		var want strings.Builder
		if err := expfmt.NewDecoder(write(protobuf), protobuf).Decode(&family); err != nil {
			t.Fatal(err)
		}
		_, err := expfmt.MetricFamilyToText(&want, &family)
		if got := write(expfmt.NewFormat(expfmt.TypeTextPlain)).String(); err != nil || got != want.String() {
			t.Errorf("got:\n%s\nwant:\n%s\n%v", got, &want, err)
		}
	}
}
