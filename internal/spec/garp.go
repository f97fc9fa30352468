package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"
)

// GARP specifies how often an active director announces its VIPs, by gratuitous ARP or, for IPv6, unsolicited neighbor
// advertisements. The first round of all addresses is always sent immediately.
type GARP struct {
	Delay         Duration `json:"delay" required:"false" doc:"default 5s; time from the first round to the repeats, because a switch that is still recovering may miss the first"`
	Repeat        int      `json:"repeat" minimum:"0" maximum:"100" required:"false" default:"5" doc:"number of further rounds after delay; 0 for a single announcement, otherwise rounds 1, 2, 4, 8, 16 and 32 s after the first one make up for lost packets"`
	Refresh       Duration `json:"refresh" required:"false" doc:"default 0s; time between two announcements while active; 0s for none"`
	RefreshRepeat int      `json:"refresh_repeat" minimum:"1" maximum:"100" required:"false" default:"1" doc:"number of rounds in each refresh"`
	Rate          int      `json:"rate" minimum:"1" maximum:"100000" required:"false" default:"1000" doc:"maximum announcements per second in all rounds but the first"`
}

// Limits of GARP.
const (
	maxGARPDelay   = Duration(time.Hour)
	minGARPRefresh = Duration(time.Second)
	maxGARPRefresh = Duration(24 * time.Hour)
	maxGARPRounds  = 100
	maxGARPRate    = 100_000
)

// DefaultGARP returns the equivalent of keepalived's garp_master_delay 5 and garp_master_repeat 5.
func DefaultGARP() GARP {
	return GARP{Delay: Duration(5 * time.Second), Repeat: 5, RefreshRepeat: 1, Rate: 1000}
}

// UnmarshalJSONFrom fills in the defaults.
func (g *GARP) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain GARP
	*g = DefaultGARP()
	return json.UnmarshalDecode(dec, (*plain)(g))
}

func (g *GARP) validate(pointer string) FieldErrors {
	var errs FieldErrors
	if g.Delay < 0 || g.Delay > maxGARPDelay {
		errs.add(pointer+"/delay", "%s is out of range: use 0s to %s", g.Delay, maxGARPDelay)
	}
	errs.within(pointer+"/repeat", g.Repeat, 0, maxGARPRounds)

	refreshInRange := minGARPRefresh <= g.Refresh && g.Refresh <= maxGARPRefresh
	if g.Refresh != 0 && !refreshInRange {
		errs.add(pointer+"/refresh", "%s is out of range: use %s to %s, or 0s to disable refreshing", g.Refresh, minGARPRefresh, maxGARPRefresh)
	}
	errs.within(pointer+"/refresh_repeat", g.RefreshRepeat, 1, maxGARPRounds)
	errs.within(pointer+"/rate", g.Rate, 1, maxGARPRate)
	return errs
}
