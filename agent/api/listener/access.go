package listener

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// clients returns the scopes of client certificates by their names; nil if agent.hcl lists none.
func clients(c config.Config) map[string]auth.Scope {
	if c.Auth == nil || c.Auth.Clients == nil {
		return nil
	}
	scopes := map[string]auth.Scope{}
	for name, scope := range c.Auth.Clients {
		scopes[name] = auth.Scope(scope)
	}
	return scopes
}

// OmittedAccess returns a warning if clients lack access because the configuration omits a setting, or else "".
func OmittedAccess(c config.Config) string {
	_, unix := c.UnixSocket()
	verifiesClients := !unix && TLSFiles(c).ClientCA != ""

	switch {
	case c.ServesOnlyHealth():
		return "listen: " + onlyHealthReason(c)
	case verifiesClients && clients(c) == nil:
		return fmt.Sprintf(`auth.clients is not set, so the certificate named %s can write, and all others from the client CA can read: `+
			`list the clients, as in auth { clients = { %[1]s = "write" } }`, spec.TerraformName)
	}
	return ""
}

// onlyHealthReason explains how to get the API from a listener without authentication.
func onlyHealthReason(c config.Config) string {
	socket := "use " + LocalEndpoint(c) + " as root"
	if c.Dataplane == config.DataplaneMemory { // it has no local socket
		socket = `set listen = "unix:///PATH"`
	}
	return fmt.Sprintf("%s serves only /livez, /readyz and /servedz, because agent.hcl has no authentication: %s, or add "+
		`auth { token_file = "/etc/lvs-agent/tokens" }, and run lvs-agent token create and lvs-agent upgrade`, c.Listen, socket)
}

// clientScopes returns the scopes of client certificates as of the last reload.
func (s *Set) clientScopes() map[string]auth.Scope {
	c := *s.reloaded.Load()
	if s.clientsRemoved(c) != nil {
		return map[string]auth.Scope{}
	}
	return clients(c)
}

// clientsRemoved returns an error if a reloaded configuration has lost auth.clients. Without that setting every
// certificate may read, even a revoked one, which a reload of a truncated file must not bring about.
func (s *Set) clientsRemoved(c config.Config) error {
	if clients(c) != nil {
		return nil
	}

	wereListed := clients(s.started) != nil || s.clientsListed.Load()
	if !wereListed {
		return nil
	}
	return errors.New(clientsRemovedWarning.String())
}

var clientsRemovedWarning = spec.Warning{
	Code: spec.WarningClientsRemoved, Object: spec.Subject{Name: "auth.clients"},
	Message: "auth.clients was removed, so the certificates that it listed are rejected",
	Fix:     spec.FixByRunning("restore it and reload; or, to let terraform write and every other certificate from the client CA read, run", "lvs-agent upgrade"),
}

// AccessWarnings returns where access control differs from what the files on disk specify.
func (s *Set) AccessWarnings() (all spec.Warnings) {
	c := *s.reloaded.Load()
	if s.clientsRemoved(c) != nil {
		all = append(all, clientsRemovedWarning)
	}

	for _, l := range s.all {
		if err := l.fileErrors(); err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				all = append(all, spec.Warning{Code: spec.WarningCredentialsUnusable, Object: spec.Subject{Name: l.address}, Message: line})
			}
		}
	}

	for _, name := range s.started.Changed(c) {
		block, _, _ := strings.Cut(name, ".")
		if !config.Reloadable(name) && slices.Contains([]string{"auth", "tls", "scripts"}, block) {
			all = append(all, spec.Warning{
				Code: spec.WarningSettingPending, Object: spec.Subject{Name: name},
				Message: name + " has changed, but its previous value still applies", Fix: spec.FixByRunning("run", "lvs-agent upgrade"),
			})
		}
	}
	return all
}
