package listener

import (
	"net"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
)

// Sockets are the listening sockets of an agent. The process that takes over inherits them, so that no connection is
// refused in between.
type Sockets struct {
	mu  sync.Mutex
	all []handover.Listener
	// from has the sockets of the agent before this one; nil without one.
	from *handover.Predecessor
	// listen replaces httpserver.Open unless it is nil.
	listen func(address string) (net.Listener, error)
}

// Open opens the socket of an address, host:port or unix:///path, or inherits it from the agent before.
func (s *Sockets) Open(purpose, address string) (l net.Listener, err error) {
	name := purpose + " " + address
	inherited := false
	if s.from != nil {
		l, inherited = s.from.Listener(name)
	}

	if !inherited {
		listen := s.listen
		if listen == nil {
			listen = httpserver.Open
		}
		l, err = listen(address)
		if err != nil {
			return nil, err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, handover.Listener{Name: name, Listener: l})
	return l, nil
}

// List returns those that are open.
func (s *Sockets) List() []handover.Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// SetUnlinkOnClose sets whether the files of unix sockets are removed when the agent stops. They stay when another process
// listens there.
func (s *Sockets) SetUnlinkOnClose(unlink bool) {
	for _, l := range s.List() {
		if u, ok := l.Listener.(*net.UnixListener); ok {
			u.SetUnlinkOnClose(unlink)
		}
	}
}
