package model

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/go-json-experiment/json"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// compareVerdicts checks what each running director says of each service against a client, in both directions. A settled site
// with all its directors must also be free of alarms.
func (r *runner) compareVerdicts(ctx context.Context, c edit.Config, settled bool) error {
	for _, d := range r.site.directors {
		settled = settled && !d.down && !d.isolated
	}
	for _, d := range r.site.directors {
		if d.down {
			continue
		}
		report, err := d.serving(ctx)
		if err != nil {
			return err
		}
		for _, s := range tcpServices(c) {
			verdict, known := report.Services[s.Name]
			conn, clientErr := r.dialer.open(s.Endpoint)
			if clientErr == nil {
				conn.close()
			}
			switch served := verdict.Served; {
			case !known:
			case served.Verdict == spec.VerdictYes && served.Reason == "ok" && clientErr != nil:
				return fmt.Errorf("%s says that %s is served, but the client fails: %w", d.name, s.Name, clientErr)
			case served.Verdict == spec.VerdictNo && clientErr == nil, settled && served.Verdict != spec.VerdictYes:
				return fmt.Errorf("%s says %q of %s (%s), but the client is served", d.name, served.Verdict, s.Name, served.Detail)
			case settled && len(verdict.Problems) > 0:
				return fmt.Errorf("%s raises an alarm on a settled site: %q", d.name, report.Problems.Strings())
			}
		}
	}
	return nil
}

func (d *node) serving(ctx context.Context) (s spec.Serving, err error) {
	status, body, err := d.Call(ctx, http.MethodGet, "/v1/serving", "")
	if err != nil || status != http.StatusOK {
		return s, errors.Join(err, fmt.Errorf("verdict of %s: status %d: %s", d.name, status, body))
	}
	err = json.Unmarshal([]byte(body), &s)
	return s, err
}
