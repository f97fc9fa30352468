package probe

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// patroniMember is what Patroni's health check endpoints report about their own server.
type patroniMember struct {
	State    string `json:"state"`
	Role     string `json:"role"`
	Paused   bool   `json:"pause"`
	Unlocked bool   `json:"cluster_unlocked"`
	System   string `json:"database_system_identifier"`
	Started  string `json:"postmaster_start_time"`
	Patroni  struct {
		Scope string `json:"scope"`
		// Name is missing in older versions.
		Name string `json:"name"`
	} `json:"patroni"`
	Replicas []struct {
		SyncState string `json:"sync_state"`
	} `json:"replication"`

	// leader is set if /primary has passed. That shows only the leader lock: PostgreSQL may be down, or not yet promoted.
	leader bool
}

func (m patroniMember) runs() bool { return m.State == "running" }

// runsPrimary also accepts the name that the role had before Patroni 4.
func (m patroniMember) runsPrimary() bool {
	isPrimary := m.Role == "primary" || m.Role == "master"
	return m.runs() && isPrimary
}

func (m patroniMember) runsReplica() bool {
	isReplica := m.Role == "replica" || m.Role == "standby_leader"
	return m.runs() && isReplica
}

// takesClients does not wait for the state of a restarted server, which Patroni updates only just before it promotes that.
func (m patroniMember) takesClients() bool {
	responds := m.runs() || m.Started != ""
	return m.leader && responds
}

// risksWrites reports whether Patroni could promote a replica that lacks acknowledged writes.
func (m patroniMember) risksWrites() bool {
	for _, replica := range m.Replicas {
		if replica.SyncState == "sync" || replica.SyncState == "quorum" {
			return false
		}
	}
	return len(m.Replicas) > 0 && !m.Paused
}

// parsePatroniMember reads the body of a response, and reports whether it is one of Patroni.
func parsePatroniMember(response *http.Response) (m patroniMember, ok bool) {
	isVerdict := response.StatusCode == http.StatusOK || response.StatusCode == http.StatusServiceUnavailable
	if !isVerdict || response.Header.Get("Content-Type") != "application/json" {
		return m, false
	}

	err := json.UnmarshalRead(io.LimitReader(responseBody(response), maxBody), &m)
	return m, err == nil && m.Patroni.Scope != ""
}

// isPatroniStandby reports whether a plain HTTP check has asked a working Patroni replica whether it is the leader.
func isPatroniStandby(of spec.HTTPRequest, response *http.Response) bool {
	if response.StatusCode != http.StatusServiceUnavailable {
		return false
	}

	switch path, _, _ := strings.Cut(of.Path, "?"); path {
	case "/", "/primary", "/master", "/read-write", "/leader", "/standby-leader":
		member, isPatroni := parsePatroniMember(response)
		return isPatroni && member.runsReplica()
	}
	return false
}

// patroniAPI is a client of Patroni's REST API.
type patroniAPI struct {
	dial  dialFunc
	check spec.PatroniCheck
	host  netip.Addr
	// listeners is that of Network.
	listeners func(port uint16) ([]netip.Addr, error)
}

// find is query, but may correct the host. A local Patroni is often bound to the host's own address. A check script cannot
// name that, because it is the same on all directors.
func (a *patroniAPI) find(ctx context.Context) (patroniMember, error) {
	member, err := a.query(ctx)
	mayListenElsewhere := a.host.IsLoopback() && errors.Is(err, syscall.ECONNREFUSED)
	if !mayListenElsewhere {
		return member, err
	}

	switch bound, _ := a.listeners(uint16(a.check.Port)); len(bound) { // without a list, the refusal stands
	case 0:
		return member, err
	case 1:
		a.host = bound[0]
		return a.query(ctx)
	default:
		return member, fmt.Errorf("the port is open on %s: give each cluster its own", spec.Join(bound, ", "))
	}
}

func (a *patroniAPI) get(ctx context.Context, path string, read func(*http.Response) error) error {
	web := httpProbe{dial: a.dial, check: spec.DefaultHTTPCheck()}
	web.check.TLS, web.check.Path = a.check.TLS, path
	return web.exchange(ctx, netip.AddrPortFrom(a.host, uint16(a.check.Port)), web.check.HTTPRequest, read)
}

func (a *patroniAPI) query(ctx context.Context) (member patroniMember, _ error) {
	err := a.get(ctx, "/primary", func(response *http.Response) error {
		parsed, isPatroni := parsePatroniMember(response)
		switch {
		case isPatroni:
			member = parsed
			member.leader = response.StatusCode == http.StatusOK
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		}
		return fmt.Errorf("the response (status %d) is from another program", response.StatusCode)
	})
	return member, err
}
