package main

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

// scriptHost describes how this host's agent runs scripts.
func scriptHost(ctx context.Context, c config.Config) idiom.Host {
	unit, _ := sandbox.SystemOutput(ctx, "systemctl", "show", "lvs-agent", idiom.UnitProperties) // the default is the packaged unit
	return idiom.Host{
		Unit:    string(unit),
		Account: func(command []string) (idiom.Account, bool) { return grantedAccount(c, command) },
		Daemons: sync.OnceValue(migration.Daemons),
	}
}

func grantedAccount(c config.Config, command []string) (_ idiom.Account, exists bool) {
	i := slices.IndexFunc(c.Programs, func(p config.Program) bool { return filepath.Clean(p.Path) == filepath.Clean(command[0]) })
	if i < 0 {
		return idiom.Account{}, false
	}

	program := c.Programs[i]
	user, capabilities := cmp.Or(program.User, c.Scripts.User), program.Capabilities
	for _, call := range program.Allow {
		if !slices.Equal(call.Arguments, command[1:]) {
			continue
		}

		user = cmp.Or(call.User, user)
		if call.Capabilities != nil {
			capabilities = call.Capabilities
		}
	}

	isNetRaw := func(name string) bool { return strings.HasSuffix(strings.ToLower(name), "net_raw") }
	return idiom.Account{
		User:            user,
		HostEnvironment: program.HostEnvironment && user == "root" && capabilities == nil,
		RawSockets:      slices.ContainsFunc(capabilities, isNetRaw),
	}, true
}
