package model

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"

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
		report, err := get[spec.Serving](ctx, d, "/v1/serving")
		status, errStatus := get[spec.Status](ctx, d, "/v1/status")
		if err := errors.Join(err, errStatus); err != nil {
			return err
		}
		for _, s := range tcpServices(c) {
			verdict, known := report.Services[s.Name]
			if staged, err := spec.ParseService(status.VirtualServers[s.Name].StagedEndpoint); err == nil && !settled {
				s.Endpoint = netip.AddrPortFrom(staged.Address, uint16(staged.Port)) // the director says that it still serves there
			}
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

func get[T spec.Serving | spec.Status](ctx context.Context, d *node, path string) (s T, err error) {
	status, body, err := d.Call(ctx, http.MethodGet, path, "")
	if err != nil || status != http.StatusOK {
		return s, errors.Join(err, fmt.Errorf("%s of %s: status %d: %s", path, d.name, status, body))
	}
	err = json.Unmarshal([]byte(body), &s)
	return s, err
}
