package provider

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// logExchange writes a request to a director, and its outcome, to Terraform's log: see TF_LOG.
func logExchange(ctx context.Context, e client.Exchange) {
	fields := map[string]any{"director": e.Director, "method": e.Method, "path": e.Path,
		"duration_ms": e.Duration.Milliseconds()}
	if e.Err != nil {
		fields["error"] = e.Err.Error()
	} else {
		fields["status"] = e.Status
	}
	tflog.Debug(ctx, "Request to a director", fields)

	for _, staged := range e.Staged {
		tflog.Info(ctx, fmt.Sprintf("%s has staged the change of virtual server %s by the rule %s: %s",
			e.Director, staged.VirtualServer, staged.Rule, cmp.Or(staged.Rule.Reason(), "see the agent's documentation")))
	}
}

// logWait logs a wait inside the client like the provider's own.
func logWait(ctx context.Context, w client.Wait) (end func(error)) {
	return wait.For{What: w.What, Directors: []string{w.Director}, Limit: w.Limit}.Begin(ctx)
}

// unreadLogs returns the environment variables that switch off the logs of the provider and the libraries below it, or nil
// if the environment enables provider logs. These libraries write a line for each attribute at several steps. Terraform
// parses all of them before it drops those that TF_LOG does not select. With a group of 5,000 servers that takes two thirds
// of the provider's time.
func unreadLogs(environment []string) []string {
	quiet := []string{"TF_LOG_PROVIDER_LVS", "TF_LOG_SDK", "TF_LOG_SDK_FRAMEWORK", "TF_LOG_SDK_PROTO"}
	for _, entry := range environment {
		name, _, _ := strings.Cut(entry, "=")
		unrelated := strings.HasPrefix(name, "TF_LOG_CORE") || strings.HasPrefix(name, "TF_LOG_PATH")
		if strings.HasPrefix(name, "TF_LOG") && !unrelated {
			return nil
		}
	}
	return quiet
}

// QuietLogs switches off the logs of the provider and the libraries below it, unless the environment enables them. Call it
// before the provider starts.
func QuietLogs() error {
	for _, name := range unreadLogs(os.Environ()) {
		if err := os.Setenv(name, "off"); err != nil {
			return fmt.Errorf("switch off logs: %w", err)
		}
	}
	return nil
}
