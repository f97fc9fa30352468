package spec

import (
	"time"
)

// DefaultDrainTimeout bounds the wait for the connections of a removed real server.
const DefaultDrainTimeout = Duration(30 * time.Second)

const maxDrainTimeout = Duration(24 * time.Hour)

// Drain is a real server that gets no new connections, on request: because it is being removed, or for maintenance. It
// is part of the desired state, so that it outlives the agent.
type Drain struct {
	// Server is the specification of a server that is being removed, which is not in RealServers any more. It is nil
	// for maintenance.
	Server *RealServer `json:"server,omitzero"`
	Since  time.Time   `json:"since"`
	// Timeout is how long the removal takes at most.
	Timeout Duration `json:"timeout,omitzero"`
}

// Removes reports whether the server is being removed.
func (d Drain) Removes() bool { return d.Server != nil }

// Deadline is when the server is removed at the latest; zero for maintenance.
func (d Drain) Deadline() time.Time {
	if !d.Removes() {
		return time.Time{}
	}
	return d.Since.Add(d.Timeout.Std())
}

// FlowsStayError is why the UDP flows of a drained server cannot move to the other servers.
type FlowsStayError string

func (e FlowsStayError) Error() string { return string(e) }

// Removing returns the keys of a service's real servers that are being removed.
func (d Desired) Removing(service string) []ServerKey {
	var keys []ServerKey
	for address, drain := range d.Drains[service] {
		if drain.Removes() {
			keys = append(keys, ServerKey{VirtualServer: service, Address: address})
		}
	}
	return keys
}

// ValidateDrainTimeout reports a timeout that is out of range. The pointer of its errors is "".
func ValidateDrainTimeout(timeout Duration) FieldErrors {
	var errs FieldErrors
	if timeout < 0 || timeout > maxDrainTimeout {
		errs.add("", "%s is out of range: use 0s (immediate removal) to %s", timeout, maxDrainTimeout)
	}
	return errs
}

// RemoveServer returns the changes that remove a real server once its connections have closed or the timeout expires. A
// timeout of 0 removes it immediately.
func (d Desired) RemoveServer(key ServerKey, timeout Duration, now time.Time) []Change {
	server, exists := d.RealServers.Get(key)
	drain, draining := d.Drains.Get(key)

	var changes []Change
	if exists {
		changes = append(changes, Change{Kind: KindRealServer, Key: key.String()})
	}

	_, served := d.VirtualServers[key.VirtualServer]
	cutsRemovalShort := timeout == 0 && drain.Removes()
	drainIsObsolete := exists || cutsRemovalShort
	switch {
	case timeout > 0 && served && exists:
		removal := Drain{Server: &server, Since: now, Timeout: timeout}
		changes = append(changes, Change{Kind: KindDrain, Key: key.String(), Value: removal})
	case draining && drainIsObsolete:
		changes = append(changes, Change{Kind: KindDrain, Key: key.String()})
	}
	return changes
}

// PutServer returns the changes that add or edit a real server. They also cancel a removal in progress.
func (d Desired) PutServer(key ServerKey, v RealServer) []Change {
	changes := []Change{{Kind: KindRealServer, Key: key.String(), Value: v}}
	if d.Drains[key.VirtualServer][key.Address].Removes() {
		changes = append(changes, Change{Kind: KindDrain, Key: key.String()})
	}
	return changes
}
