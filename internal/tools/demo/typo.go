package demo

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// requestsAfterTypo keep the client running for longer than a stored typo would need to take the servers out.
const requestsAfterTypo = 100

// typo applies a health check with a wrong path.
func (d *demo) typo(ctx context.Context) (string, error) {
	_, settleErr := d.settle(ctx)
	stored, err := specs(ctx, d.D2)
	if err := errors.Join(settleErr, err); err != nil {
		return "", err
	}

	d.Probe.Reset()
	output, err := d.tf.Run(ctx, "apply", "-auto-approve", "-var", "health_path="+traffic.MissingPath)
	if err == nil || !strings.Contains(output, "404") {
		return "", fmt.Errorf("the apply did not fail with the reason of the check:\n%s", output)
	}
	if err := errors.Join(d.awaitResponses(ctx, requestsAfterTypo), d.wantBackupSpecs(ctx, stored)); err != nil {
		return "", err
	}

	lost, served := d.Probe.Failures(), 0
	for _, n := range d.Probe.Answers() {
		served += n
	}
	losses := fmt.Sprintf("the client lost %d of %d requests", lost, lost+served)
	if lost > 0 {
		return "", fmt.Errorf("%s\n%s", losses, d.Probe.Causes())
	}
	return "rejected; " + losses + "\n" + strings.TrimSpace(between(output, "would stop", "The director rejected")), nil
}
