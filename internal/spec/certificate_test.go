package spec

import (
	"testing"
	"time"
)

func TestCertificate_HasAWarningInItsLastMonth(t *testing.T) {
	t.Parallel()
	ends := time.Date(2027, 3, 31, 12, 0, 0, 0, time.UTC)
	for _, life := range []time.Duration{820 * 24 * time.Hour, 120 * 24 * time.Hour} {
		if got := EndsSoon(ends.Add(-life), ends, ends.Add(-30*24*time.Hour)); got == "" {
			t.Errorf("one that lives for %s is not warned of for a month", life)
		}
	}
	if got := EndsSoon(ends.Add(-24*time.Hour), ends, ends.Add(-7*time.Hour)); got != "" {
		t.Errorf("one that lives for a day %s, seven hours before", got)
	}
	for before, want := range map[time.Duration]string{
		31 * 24 * time.Hour: "",
		30 * 24 * time.Hour: "expires on 2027-03-31",
		time.Second:         "expires on 2027-03-31",
		0:                   "expired on 2027-03-31",
		-time.Hour:          "expired on 2027-03-31",
	} {
		if got := EndsSoon(ends.AddDate(-2, 0, 0), ends, ends.Add(-before)); got != want {
			t.Errorf("%s before: %q, want %q", before, got, want)
		}
	}
}

func TestCertificatesThatExpireTogetherShareAWarning(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, time.March, 31, 12, 0, 0, 0, time.UTC)

	got := CertificateWarnings([]Certificate{
		{File: "server.pem", Ends: now},
		{File: "ca.pem", Ends: now, CA: true},
		{File: "reader.pem", Ends: now},
		{File: "later.pem", Ends: now.AddDate(0, 0, 1)},
	}, now)

	const want = "the certificate server.pem expired on 2027-03-31, and is rejected from then on; the same applies to reader.pem"
	if len(got) != 3 || got[0].Message != want {
		t.Errorf("the warnings are %v", got)
	}
}
