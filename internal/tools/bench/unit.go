package bench

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Unit is what a value is measured in.
type Unit string

// The units of reports.
const (
	Seconds   Unit = "s"
	Bytes     Unit = "B"
	Core      Unit = "core" // CPU time as a fraction of one core
	PerSecond Unit = "/s"
	Percent   Unit = "%"
	Number    Unit = ""
)

// MoreIsBetter reports whether a greater value is a better one.
func (u Unit) MoreIsBetter() bool { return u == PerSecond }

// Format formats a value with three significant digits and a customary unit prefix.
func (u Unit) Format(v float64) string {
	switch u {
	case Seconds:
		switch {
		case v == 0:
			return "0 s"
		case v < 0.9995e-3:
			return digits(v*1e6) + " µs"
		case v < 0.9995:
			return digits(v*1e3) + " ms"
		}
		return digits(v) + " s"
	case Bytes:
		return digits(v/1e6) + " MB"
	case Core:
		return digits(v*100) + " % of a core"
	case PerSecond, Percent:
		return digits(v) + " " + string(u)
	default:
		return digits(v)
	}
}

// digits returns a number with three digits, or as a whole with commas.
func digits(v float64) string {
	if v == math.Trunc(v) || v >= 99.95 {
		text := strconv.FormatFloat(v, 'f', 0, 64)
		for i := len(text) - 3; i > 0; i -= 3 {
			text = text[:i] + "," + text[i:]
		}
		return text
	}
	text := fmt.Sprintf("%.*f", max(0, 2-int(math.Floor(math.Log10(v)+1e-9))), v)
	if strings.Contains(text, ".") && v >= 1 {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return text
}
