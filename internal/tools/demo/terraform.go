package demo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

func (d *demo) apply(ctx context.Context) (string, error) {
	if output, err := d.tf.Run(ctx, "init"); err != nil {
		return "", fmt.Errorf("terraform init: %w\n%s", err, output)
	}
	output, err := d.tf.Run(ctx, "apply", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("terraform apply: %w\n%s", err, output)
	}
	return line(output, "Apply complete"), nil
}

func (d *demo) applyAgain(ctx context.Context) (string, error) {
	if _, err := d.settle(ctx); err != nil {
		return "", err
	}
	before, err := d.writes(ctx)
	if err != nil {
		return "", err
	}
	output, err := d.tf.Run(ctx, "apply", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	if !strings.Contains(output, "No changes") {
		return "", fmt.Errorf("it changed something:\n%s", output)
	}
	after, err := d.writes(ctx)
	if err != nil {
		return "", err
	}
	if before != after {
		return "", fmt.Errorf("%s went from %s to %s", writesMetric, before, after)
	}
	return "no changes; " + writesMetric + " (d1, d2) stays at " + after, nil
}

func (d *demo) drift(ctx context.Context) (string, error) {
	status, response, err := d.D2.Call(ctx, "PUT", "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":9}`)
	if err != nil {
		return "", err
	}
	if status != http.StatusOK {
		return "", fmt.Errorf("d2 rejected the weight with status %d: %s", status, response)
	}
	changes, plan, err := d.tf.HasChanges(ctx)
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, plan)
	}
	if !changes || !strings.Contains(plan, `"d2"`) || !strings.Contains(plan, "weight=9, want 1") {
		return "", fmt.Errorf("the plan does not name director and field:\n%s", plan)
	}
	return "the plan names the director and the field\n" + between(plan, "will be updated", "unchanged attributes hidden"), nil
}

func (d *demo) repair(ctx context.Context) (string, error) {
	if output, err := d.tf.Run(ctx, "apply", "-auto-approve"); err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}
	changes, plan, err := d.tf.HasChanges(ctx)
	if err != nil {
		return "", fmt.Errorf("terraform plan: %w\n%s", err, plan)
	}
	if changes {
		return "", fmt.Errorf("the plan still has changes:\n%s", plan)
	}
	return line(plan, "No changes"), nil
}

func (d *demo) destroy(ctx context.Context) (string, error) {
	output, err := d.tf.Run(ctx, "destroy", "-auto-approve")
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, output)
	}

	for name, node := range map[string]Director{"d1": d.D1, "d2": d.D2} {
		table, tableErr := node.Table(ctx)
		held, heldErr := node.Holds(VIP.Addr())
		switch err := errors.Join(tableErr, heldErr); {
		case err != nil:
			return "", err
		case held:
			return "", fmt.Errorf("%s still has the VIP", name)
		case table != "":
			return "", fmt.Errorf("%s still has an IPVS table:\n%s", name, table)
		}
	}
	return line(output, "Destroy complete") + " Tables and addresses are empty.", nil
}

// line returns the first line of text that contains words.
func line(text, words string) string {
	for l := range strings.Lines(text) {
		if strings.Contains(l, words) {
			return strings.TrimSpace(l)
		}
	}
	return ""
}

// between returns the lines from the first that contains from up to the next that contains to, without that one.
func between(text, from, to string) string {
	var lines []string
	for l := range strings.Lines(text) {
		switch {
		case len(lines) == 0 && !strings.Contains(l, from):
			continue
		case strings.Contains(l, to):
			return strings.Join(lines, "")
		}
		lines = append(lines, l)
	}
	return strings.Join(lines, "")
}
