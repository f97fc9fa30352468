package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// requestsAfterTypo keep the client running for longer than a stored typo would need to take the servers out.
const requestsAfterTypo = 200

// typo applies a health check with a wrong path.
func (d *demo) typo(ctx context.Context) (string, error) {
	before, err := d.specs(ctx, d.D2)
	if err != nil {
		return "", err
	}
	d.probe.Reset()
	output, err := d.tf.Run(ctx, "apply", "-auto-approve", "-var", "health_path="+traffic.MissingPath)
	if err == nil || !strings.Contains(output, "404") {
		return "", fmt.Errorf("the apply did not fail with the reason of the check:\n%s", output)
	}
	waiting, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := d.probe.WaitForAnswers(waiting, requestsAfterTypo); err != nil {
		return "", err
	}
	lost, served := d.probe.Failures(), 0
	for _, n := range d.probe.Answers() {
		served += n
	}
	after, err := d.specs(ctx, d.D2)
	if err != nil {
		return "", err
	}
	result := fmt.Sprintf("rejected; the client lost %d of %d requests", lost, lost+served)
	if lost > 0 || after != before {
		return "", fmt.Errorf("%s; d2 had\n%s\nand has\n%s", result, before, after)
	}
	return result + "\n" + strings.TrimSpace(between(output, "would stop", "The director rejected")), nil
}
