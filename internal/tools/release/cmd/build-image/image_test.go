package main

import (
	"strings"
	"testing"
)

func TestTagOf(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{
		"1.2.0":                   "1.2.0",
		"0.3.0+20260101.g1234567": "0.3.0_20260101.g1234567",
		"0.4.0~dev.1+g1234567":    "0.4.0-dev.1_g1234567",
		"":                        "",
		"~1":                      "",
		"feature/1":               "",
		strings.Repeat("1", 129):  "",
	} {
		if got, err := tagOf(version); got != want || (err != nil) != (want == "") {
			t.Errorf("tagOf(%q) = %q, %v; want %q", version, got, err, want)
		}
	}
}
