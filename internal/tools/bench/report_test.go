package bench

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestUnit_FormatsWithThreeDigits(t *testing.T) {
	t.Parallel()
	for want, got := range map[string]string{
		"36.1 ms":           Seconds.Format(0.03612),
		"3.09 s":            Seconds.Format(3.0871),
		"250 µs":            Seconds.Format(0.00025),
		"1.5 ms":            Seconds.Format(0.0015),
		"32.1 MB":           Bytes.Format(32.1e6),
		"7.12 % of a core":  Core.Format(0.0712),
		"0.120 % of a core": Core.Format(0.0012),
		"18,934":            Number.Format(18934),
		"20,000 /s":         PerSecond.Format(20000.4),
		"0 s":               Seconds.Format(0),
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestReport_KeepsWhatItMeasured(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := Report{Part: "vrrp-cut"}
	r.Add("gap", Seconds, Bound{Times: 1.05}, Ours(2, 1, 3), Peer("keepalived", 1.9, 1.8))
	r.Add("changes", Number, Bound{Below: 1}, Ours(0))
	r.Add("answers", PerSecond, Bound{AtLeast: 5}, Ours(4), Peer("nobody"))
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	all, err := ReadReports(dir)
	if err != nil {
		t.Fatal(err)
	}
	read := all["vrrp-cut"]
	var text strings.Builder
	if err := read.Print(&text); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"2 s (1 s to 3 s)", "1.85 s (1.8 s to 1.9 s)", "1.08", "≤ 1.05 ×", "≥ 5 /s"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("no %q in\n%s", want, text.String())
		}
	}
	if got := strings.Count(text.String(), "MISSED"); got != 2 {
		t.Errorf("%d bounds were missed, want 2:\n%s", got, text.String())
	}
}

func TestBarChart_IsValidWithAnyText(t *testing.T) {
	t.Parallel()
	l := Line{Unit: Seconds, Of: []Values{Ours(0, 1), Peer(`a "peer" & <more>`, 2)}}
	text := BarChart{Title: "a < b", Groups: []BarGroup{{"one & two", l}, {"nothing", Line{}}}}.SVG()
	for d := xml.NewDecoder(strings.NewReader(text)); ; {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Fatalf("%v:\n%s", err, text)
		}
	}
}
