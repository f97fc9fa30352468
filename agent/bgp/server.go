package bgp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/osrg/gobgp/v4/api"
	"github.com/osrg/gobgp/v4/pkg/apiutil"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"github.com/osrg/gobgp/v4/pkg/server"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/bfd"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Server is a BGP speaker. It calls its peers and is called by nobody, so port 179 stays free. It takes no routes.
type Server struct {
	log     *slog.Logger
	level   *slog.LevelVar // of what the speaker may log
	changed func()

	// setting is held while something is changed. It guards what follows it.
	setting  sync.Mutex
	speaker  *server.BgpServer // nil while there is no peer
	unwatch  context.CancelFunc
	wanted   Wanted
	tags     routerTags
	routerID netip.Addr
	// succeeds: routers may still have the routes of the process before this one.
	succeeds bool
	// watched are the peers that bfd was last set for.
	watched map[netip.Addr]spec.BGPPeer
	bfd     bfd.Sessions

	mu sync.Mutex
	// sessions are by the router's address. Those of which nothing is known yet are missing.
	sessions map[netip.Addr]session
	names    map[string]spec.BGPPeer
}

// session is a Session as the speaker has it.
type session struct {
	Session
	// since is when it began.
	since time.Time
	// deaf: it is there, and of no use.
	deaf bool
	// unconfirmed: the router has not acknowledged the message that completes the session on its side.
	unconfirmed bool
}

// NewServer returns a speaker without peers. It calls changed when a session begins or ends.
func NewServer(log *slog.Logger, changed func()) *Server {
	level := &slog.LevelVar{}
	return &Server{log: slog.New(limited{log.Handler(), level}), level: level, changed: changed, succeeds: true,
		sessions: map[netip.Addr]session{}, watched: map[netip.Addr]spec.BGPPeer{}}
}

// Set makes peers and routes what is wanted. Without peers there is no speaker.
func (s *Server) Set(w Wanted) error {
	s.setting.Lock()
	defer s.setting.Unlock()
	s.mu.Lock()
	s.names = w.Peers
	s.mu.Unlock()
	if len(w.Peers) == 0 {
		s.stop(false)
		return nil
	}
	w = w.byAddress()
	if s.changesRouterID(w.Peers) {
		s.stop(false)
	}
	if err := s.start(w.Peers); err != nil {
		return err
	}
	withdrawn := maps.Clone(s.wanted.Routes)
	maps.DeleteFunc(withdrawn, func(a netip.Addr, _ Route) bool { _, stays := w.Routes[a]; return stays })
	peersChanged := !maps.EqualFunc(s.wanted.Peers, w.Peers, spec.BGPPeer.SameSession) // a last resort prepends their local AS
	errs := []error{s.withdraw(withdrawn), s.tagRouters(w.Peers), s.setPeers(w.Peers)}
	for _, a := range slices.SortedFunc(maps.Keys(w.Routes), netip.Addr.Compare) {
		if was, there := s.wanted.Routes[a]; !there || !was.equal(w.Routes[a]) || was.LastResort && peersChanged {
			errs = append(errs, s.announce(a, w.Routes[a], w.Peers))
		}
	}
	err := errors.Join(errs...)
	if err == nil {
		s.wanted = w
	}
	return err
}

// Peers returns the sessions.
func (s *Server) Peers() map[string]Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[string]Session{}
	for name, v := range s.names {
		is, known := s.sessions[v.Router()]
		is.Begins = is.Begins || !known
		is.confirming = is.unconfirmed && time.Since(is.since) <= confirmTimeout
		all[name] = is.Session
	}
	return all
}

// Stop ends all sessions.
func (s *Server) Stop(graceful bool) {
	s.setting.Lock()
	defer s.setting.Unlock()
	s.stop(graceful)
}

const (
	portBGP = 179
	// sentTTL suits every router: one with TTL security (RFC 5082) requires it, and the others accept any.
	sentTTL = 255
)

// changesRouterID reports whether the speaker must restart with another BGP identifier. Deleting the peer that
// configured the identifier is no reason to reset the other sessions.
func (s *Server) changesRouterID(peers map[string]spec.BGPPeer) bool {
	for name, v := range peers {
		if v.RouterID.IsValid() || s.wanted.Peers[name].RouterID.IsValid() {
			return identifier(peers) != s.routerID
		}
	}
	return false
}

// start starts the speaker unless it runs. Its number and identifier stay the same until it stops.
func (s *Server) start(peers map[string]spec.BGPPeer) error {
	if s.speaker != nil {
		return nil
	}
	first := peers[slices.Sorted(maps.Keys(peers))[0]]
	s.level.Set(slog.LevelWarn) // and nothing of its daily work
	speaker := server.NewBgpServer(server.LoggerOption(s.log, nil))
	go speaker.Serve()
	s.routerID = identifier(peers)
	const callsOnly = -1
	err := speaker.StartBgp(context.Background(), &api.StartBgpRequest{Global: &api.Global{
		Asn: uint32(first.LocalAS), RouterId: s.routerID.String(), ListenPort: callsOnly, // #nosec G115 -- validated
	}})
	if err == nil {
		err = s.addPolicies(speaker)
	}
	if err != nil {
		speaker.Stop()
		return fmt.Errorf("start the BGP speaker: %w", err)
	}
	watching, unwatch := context.WithCancel(context.Background())
	err = speaker.WatchEvent(watching, server.WatchEventMessageCallbacks{OnPeerUpdate: s.peerChanged}, server.WatchPeer())
	s.speaker, s.unwatch, s.wanted, s.tags = speaker, unwatch, Wanted{}, nil
	go s.inspect(watching)
	return err
}

func (s *Server) stop(graceful bool) {
	if s.speaker == nil {
		return
	}
	s.unwatch()
	if err := s.speaker.StopBgp(context.Background(), &api.StopBgpRequest{AllowGracefulRestart: graceful}); err != nil {
		s.log.Warn("BGP speaker shutdown failed", "error", err)
	}
	s.stopBFD(graceful)
	s.level.Set(slog.LevelError + 1) // it would complain that it has stopped already
	s.speaker.Stop()
	s.speaker, s.wanted, s.tags, s.succeeds = nil, Wanted{}, nil, graceful
	s.mu.Lock()
	clear(s.sessions)
	s.mu.Unlock()
}

// setPeers begins, changes and ends sessions.
func (s *Server) setPeers(peers map[string]spec.BGPPeer) error {
	var errs []error
	ctx := context.Background()
	for _, name := range slices.Sorted(maps.Keys(s.wanted.Peers)) {
		was := s.wanted.Peers[name]
		if is, stays := peers[name]; stays && is.SameSession(was) {
			continue
		}
		if err := s.speaker.DeletePeer(ctx, &api.DeletePeerRequest{Address: was.Router().String()}); err != nil {
			errs = append(errs, fmt.Errorf("close the session with %s: %w", was, err))
		}
		s.mu.Lock()
		delete(s.sessions, was.Router())
		s.mu.Unlock()
	}
	s.setBFD(peers)
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		is := peers[name]
		if was, there := s.wanted.Peers[name]; there && is.SameSession(was) {
			continue
		}
		if err := s.speaker.AddPeer(ctx, &api.AddPeerRequest{Peer: s.peer(is)}); err != nil {
			errs = append(errs, fmt.Errorf("start a session with %s: %w", is, err))
		}
	}
	s.succeeds = false
	return errors.Join(errs...)
}

// peer returns a peer in the speaker's terms. It is told of routes of its own family alone: a route's next hop is then
// the address that the session comes from.
func (s *Server) peer(v spec.BGPPeer) *api.Peer {
	seconds := func(d spec.Duration) uint64 { return uint64(d.Std() / time.Second) } // #nosec G115 -- validated
	family := &api.Family{Afi: api.Family_AFI_IP, Safi: api.Family_SAFI_UNICAST}
	source := netip.IPv4Unspecified() // otherwise the speaker selects a link-local address once, and that may be a VIP
	if v.Address.Is6() {
		family.Afi, source = api.Family_AFI_IP6, netip.IPv6Unspecified()
	}
	const retry = 2 // seconds, and the least that there is
	p := &api.Peer{
		Conf: &api.PeerConf{
			NeighborAddress: v.Router().String(), AuthPassword: string(v.Password),
			PeerAsn: uint32(v.RemoteAS), LocalAsn: uint32(v.LocalAS), // #nosec G115 -- validated
		},
		Timers: &api.Timers{Config: &api.TimersConfig{
			HoldTime: seconds(v.HoldTime), KeepaliveInterval: max(1, seconds(v.HoldTime)/3),
			ConnectRetry: retry, IdleHoldTimeAfterReset: retry,
		}},
		Transport: &api.Transport{LocalAddress: cmp.Or(v.Source(), source).String()},
		// This makes it send with sentTTL.
		TtlSecurity: &api.TtlSecurity{Enabled: true, TtlMin: uint32(v.MinTTL())}, // #nosec G115 -- validated
		AfiSafis:    []*api.AfiSafi{{Config: &api.AfiSafiConfig{Family: family, Enabled: true}}},
	}
	if v.GracefulRestart > 0 {
		// We take no routes, so there is nothing to wait for before ours are announced again.
		const deferral = 1
		p.GracefulRestart = &api.GracefulRestart{Enabled: true, RestartTime: uint32(seconds(v.GracefulRestart)), // #nosec G115 -- validated
			DeferralTime: deferral, LocalRestarting: s.succeeds}
		p.AfiSafis[0].MpGracefulRestart = &api.MpGracefulRestart{Config: &api.MpGracefulRestartConfig{Enabled: true}}
	}
	return p
}

// lastResortHops is how many hops further away a last resort seems to be.
const lastResortHops = 3

func (s *Server) announce(a netip.Addr, r Route, peers map[string]spec.BGPPeer) error {
	path, err := pathOf(a)
	if err != nil {
		return err
	}
	if len(r.Communities) > 0 {
		path.Attrs = append(path.Attrs, bgp.NewPathAttributeCommunities(r.Communities))
	}
	if tags := s.tags.of(a, r, peers); len(tags) > 0 {
		path.Attrs = append(path.Attrs, bgp.NewPathAttributeLargeCommunities(tags))
	}
	if r.LastResort {
		path.Attrs = append(path.Attrs, lastResort(r, peers))
	}
	if _, err := s.speaker.AddPath(apiutil.AddPathRequest{Paths: []*apiutil.Path{path}}); err != nil {
		return fmt.Errorf("announce %s: %w", a, err)
	}
	return nil
}

// lastResort returns what has routers prefer another route: a longer way, and in our own autonomous system, where a way
// with our number would be a loop, the lowest preference.
func lastResort(r Route, peers map[string]spec.BGPPeer) bgp.PathAttributeInterface {
	for _, name := range r.Peers {
		if v, ok := peers[name]; ok && v.External() {
			own := slices.Repeat([]uint32{uint32(v.LocalAS)}, lastResortHops) // #nosec G115 -- validated
			return bgp.NewPathAttributeAsPath([]bgp.AsPathParamInterface{bgp.NewAs4PathParam(bgp.BGP_ASPATH_ATTR_TYPE_SEQ, own)})
		}
	}
	return bgp.NewPathAttributeLocalPref(0)
}

func (s *Server) withdraw(routes map[netip.Addr]Route) error {
	var errs []error
	for a := range routes {
		path, err := pathOf(a)
		if err == nil {
			err = s.speaker.DeletePath(apiutil.DeletePathRequest{Paths: []*apiutil.Path{path}})
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("withdraw %s: %w", a, err))
		}
	}
	return errors.Join(errs...)
}

// pathOf returns the path to an address, with this end of each session as next hop.
func pathOf(a netip.Addr) (*apiutil.Path, error) {
	nlri, err := bgp.NewIPAddrPrefix(netip.PrefixFrom(a, a.BitLen()))
	if err != nil {
		return nil, fmt.Errorf("announce %s: %w", a, err)
	}
	path := &apiutil.Path{Family: bgp.RF_IPv4_UC, Nlri: nlri,
		Attrs: []bgp.PathAttributeInterface{bgp.NewPathAttributeOrigin(bgp.BGP_ORIGIN_ATTR_TYPE_IGP)}}
	var hop bgp.PathAttributeInterface
	if a.Is4() {
		hop, err = bgp.NewPathAttributeNextHop(netip.IPv4Unspecified())
	} else {
		path.Family = bgp.RF_IPv6_UC
		hop, err = bgp.NewPathAttributeMpReachNLRI(path.Family, []bgp.PathNLRI{{NLRI: nlri}}, netip.IPv6Unspecified())
	}
	path.Attrs = append(path.Attrs, hop)
	return path, err
}

// peerChanged notes that a session has begun or ended, and why.
func (s *Server) peerChanged(e *apiutil.WatchEventMessage_PeerEvent, _ time.Time) {
	to := e.Peer.State
	s.mu.Lock()
	was, known := s.sessions[to.NeighborAddress]
	is := was
	v, wanted := s.peerAt(to.NeighborAddress)
	switch {
	case !wanted, to.DisconnectMessage == endedByUs:
	case to.SessionState == bgp.BGP_FSM_ESTABLISHED:
		is = session{since: time.Now()}
		is.Reason = deaf(to.RemoteCap, v)
		is.deaf = is.Reason != ""
		if is.rejected = is.deaf; !is.deaf {
			is.unconfirmed, is.Begins, is.Reason = true, was.Reason == "", was.Reason
			go s.confirm(v, is.since, e.Peer.Transport)
		}
	case to.SessionState == bgp.BGP_FSM_IDLE && was.unconfirmed && was.Reason == whyUnconfirmed(v):
		is = session{Session: Session{Reason: was.Reason}} // more specific than the hold timer
	case to.SessionState == bgp.BGP_FSM_IDLE && to.DisconnectMessage != "":
		is = session{Session: Session{Reason: whyEnded(to.DisconnectMessage, v), rejected: rejectsOpen(to.DisconnectMessage)}}
	}
	changed := was != is
	if changed || known {
		s.sessions[to.NeighborAddress] = is
	}
	s.mu.Unlock()
	if changed {
		s.changed()
	}
}

// peerAt returns the peer at an address. The caller holds mu.
func (s *Server) peerAt(a netip.Addr) (spec.BGPPeer, bool) {
	for _, v := range s.names {
		if v.Router() == a {
			return v, true
		}
	}
	return spec.BGPPeer{}, false
}

// identifier returns the BGP identifier: the one that is asked for, the address that sessions come from, or any number
// that no other director has.
func identifier(peers map[string]spec.BGPPeer) netip.Addr {
	if id := spec.RouterID(peers); id.IsValid() {
		return id
	}
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		v := peers[name]
		if v.SourceAddress.Is4() {
			return v.SourceAddress
		}
		if v.Address.Is4() {
			if a := addressTowards(v.Address); a.Is4() {
				return a
			}
		}
	}
	host, _ := os.Hostname() // an empty name is one, too
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(host)) // it never fails
	for _, v := range peers {
		if a := addressTowards(v.Router()); a.IsValid() {
			_, _ = sum.Write(a.AsSlice())
			break
		}
	}
	return netip.AddrFrom4([4]byte(sum.Sum(nil))).Next()
}

// addressTowards returns the address of this machine on the way to another. Nothing is sent.
func addressTowards(a netip.Addr) netip.Addr {
	connection, err := net.Dial("udp", net.JoinHostPort(a.String(), strconv.Itoa(portBGP)))
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = connection.Close() }()
	if local, ok := connection.LocalAddr().(*net.UDPAddr); ok {
		return local.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

// limited leaves out what is below a level.
type limited struct {
	slog.Handler
	level *slog.LevelVar
}

func (h limited) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= h.level.Level() && h.Handler.Enabled(ctx, level)
}

func (h limited) WithAttrs(attrs []slog.Attr) slog.Handler {
	return limited{h.Handler.WithAttrs(attrs), h.level}
}

func (h limited) WithGroup(name string) slog.Handler {
	return limited{h.Handler.WithGroup(name), h.level}
}
