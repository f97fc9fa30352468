package main

import (
	"log/slog"

	versions "github.com/lvs-director/terraform-provider-lvs/internal/version"
)

// warnIfUnpatched only warns, because a distribution may have backported the fixes without changing the version.
func warnIfUnpatched(log *slog.Logger, toolchain string) {
	if upgrade := versions.GoUpgrade(toolchain); upgrade != "" {
		log.Warn("this agent was built with a Go version that has known vulnerabilities",
			"reason", toolchain+" lacks security fixes, unless your distribution has backported them",
			"remedy", "rebuild the agent with "+upgrade+" or later")
	}
}
