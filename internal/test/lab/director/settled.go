package director

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
)

// CheckStatus runs lvs-agent status --check. Its error includes the output.
func (d *Director) CheckStatus(ctx context.Context) error {
	output, err := d.Host.Output(ctx, d.agent.Binary, "status", "--check", "--config", d.configFile())
	if err != nil {
		return fmt.Errorf("%w\n%s", err, output)
	}
	return nil
}

// Command runs lvs-agent on the director, as an operator with the site's token.
func (d *Director) Command(ctx context.Context, arguments ...string) (output string, _ error) {
	cmd := d.Host.Command(ctx, slices.Concat([]string{d.agent.Binary}, arguments, []string{"--config", d.configFile()})...)
	cmd.Env = append(os.Environ(), "LVS_TOKEN="+d.agent.Token)
	text, err := cmd.CombinedOutput()
	return string(text), err
}

// CheckPlan fails unless a plan has neither changes nor warnings.
func (t *Terraform) CheckPlan(ctx context.Context) error {
	changes, plan, err := t.HasChanges(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("terraform plan: %w\n%s", err, plan)
	case changes:
		return fmt.Errorf("the plan has changes:\n%s", plan)
	case len(Warnings(plan)) > 0:
		return fmt.Errorf("the plan warns:\n%s", plan)
	}
	return nil
}

// Warnings returns the titles of the warnings in Terraform's output, except the one that the lab's provider causes.
func Warnings(output string) (titles []string) {
	for line := range strings.Lines(output) {
		title, isWarning := strings.CutPrefix(strings.TrimSpace(line), "Warning: ")
		if isWarning && !strings.HasPrefix(title, "Provider development overrides") {
			titles = append(titles, title)
		}
	}
	return titles
}
