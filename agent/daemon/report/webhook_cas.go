package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (r *Reporter) webhookCAWarnings() spec.Warnings {
	return expiringWebhookCAs(r.Store.Desired(), time.Now())
}

// expiringWebhookCAs warns of each ca_cert_pem that will soon have no valid CA. A webhook may be idle until a failover, so
// a failed delivery would show that too late.
func expiringWebhookCAs(d spec.Desired, now time.Time) (all spec.Warnings) {
	ids := d.AllHooks()
	slices.SortFunc(ids, func(a, b spec.HookID) int { return strings.Compare(a.String(), b.String()) })

	// Hundreds of hooks can share a CA, which is parsed and reported once.
	seen := map[string]bool{}
	for _, id := range ids {
		hook, _ := d.Hook(id)
		if hook.Webhook == nil || seen[hook.Webhook.CACertPEM] {
			continue
		}
		seen[hook.Webhook.CACertPEM] = true

		roots, err := pemfile.Certificates([]byte(hook.Webhook.CACertPEM))
		if err != nil {
			continue // the hook uses the system's CAs
		}

		ca := pemfile.LastToExpire(roots)
		if when := spec.EndsSoon(ca.NotBefore, ca.NotAfter, now); when != "" {
			all = append(all, spec.Warning{
				Code: spec.WarningWebhookCAExpires, Object: spec.Subject{Name: id.String()},
				Message: fmt.Sprintf("the CA %q of hook %s %s, and deliveries fail from then on", ca.Subject, id, when),
				Fix:     "add the endpoint's new CA to ca_cert_pem in every hook that has this one, and apply",
			})
		}
	}
	return all
}
