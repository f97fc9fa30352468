package vrrp

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addressReconciler puts the virtual addresses and routes of active instances on their interfaces, announces them, and
// removes them from the others. It runs in its own goroutine, so that no system call delays an advert.
//
// It is level-triggered: it compares the current desired state with what it has applied. A desired state that was replaced
// before a pass has no effect.
type addressReconciler struct {
	addresses Addresses
	links     VirtualLinks
	routes    Routes
	rules     Rules
	budget    *neighbor.Budget
	// roles and roleLinger are those of Config.
	roles      func(active map[string]bool)
	roleLinger func(instance string) time.Duration
	// onAcquiring and onReleasing are those of Config.
	onAcquiring func([]Move)
	onReleasing func(Move)
	// wakeup has a capacity of one.
	wakeup chan struct{}
	// verifyAll makes the next pass check for addresses that were added or removed externally.
	verifyAll atomic.Bool

	// mu guards the fields below and every applied. The event loop never takes it.
	mu      longlock.Mutex
	clients map[client]*applied
	// paused suspends reconciliation.
	paused bool
	// removedSome is set if the last pass removed addresses. The kernel may have removed others with them: removing the
	// first address of an IPv4 subnet removes the rest. So a missing address is not counted as drift.
	removedSome bool
}

// client is the reconciler's view of a virtualRouter.
type client interface {
	// name returns that of the instance.
	name() string
	// desiredState is called on the reconciler's goroutine.
	desiredState() *desired
	// failed reports that the addresses could not be added to the interface.
	failed(err error)
	// restored reports addresses that were missing on an active client and were added again.
	restored(addresses []netip.Prefix)
	// restoredRouting is restored for routes and rules.
	restoredRouting(routing)
	// evicted reports addresses that were on an interface although the client is not active, and were removed.
	evicted(addresses []netip.Prefix)
	// attempted reports the result of a task. err is also nil if the task is no longer needed.
	attempted(task kernelTask, err error)
	// warn reports a failure that the reconciler retries.
	warn(what string, err error)
}

// desired is the desired state of a client's interfaces. It is immutable, and is replaced as a whole.
type desired struct {
	active bool
	// quiet keeps the addresses but suppresses their announcements.
	quiet     bool
	addresses []placedVIP
	// virtual is the name of the interface with the virtual MAC, or "".
	virtual string
	routes  []spec.VirtualRoute
	rules   []spec.VirtualRule
	// announcements counts the requests to announce the addresses. A change of the number is a new request.
	announcements uint64
	garp          spec.GARP
	// move is the last acquisition or release, and takeovers counts the acquisitions.
	move      Move
	takeovers uint64
	// inService is signaled when the addresses, routes and rules have been added. nil means that nobody waits for that.
	inService chan struct{}
}

// applied is the state that has been applied for a client. The reconciler's mu guards it.
//
// Addresses, routes and rules are recorded even if adding them fails, and are forgotten only once removing them succeeds.
// The lists therefore cover everything that the client may have in the kernel. fulfilled is nil while the client is
// inactive or its addresses could not be added, and no announcement is pending then.
type applied struct {
	// addresses may be on the interface: the reconciler has added them, or a killed process may have left them.
	addresses []placedVIP
	// routes and rules may be in the kernel.
	routes []spec.VirtualRoute
	rules  []spec.VirtualRule
	// confirmed were in the kernel after the last pass. It is empty while fulfilled is nil.
	confirmed routing
	// fulfilled is the last desired state that was applied completely.
	fulfilled *desired
	// unannounced are due for announcement immediately, or at announceRetry after a failure. first is set if neighbors cannot
	// know yet that one of them is here.
	unannounced   []placedVIP
	announceRetry time.Time
	first         bool
	// turn is the time that the ARP budget has reserved for the next announcement, or zero.
	turn time.Time
	// schedule plans the repeated announcements.
	schedule announcementSchedule
	// removeRetry is when to try again to remove addresses, or zero.
	removeRetry time.Time
	// role is the last value passed to roles for the client, or nil before the first call.
	role *bool
	// roleLasts is the earliest time at which roles learns of the last release.
	roleLasts time.Time
	// acquired is set between onAcquiring and onReleasing. takeovers is that of the last onAcquiring.
	acquired  bool
	takeovers uint64
	// due is the time of the next scheduled work, or zero.
	due time.Time
}

// addressRetry is the time between two attempts to remove or announce addresses.
const addressRetry = time.Second

func newAddressReconciler(c Config) *addressReconciler {
	return &addressReconciler{
		addresses:   c.Addresses,
		links:       c.VirtualLinks,
		routes:      c.Routes,
		rules:       c.Rules,
		budget:      c.ARPBudget,
		roles:       c.Roles,
		roleLinger:  c.RoleLinger,
		onAcquiring: c.OnAcquiring,
		onReleasing: c.OnReleasing,
		wakeup:      make(chan struct{}, 1),
		clients:     map[client]*applied{},
	}
}

// wake starts a pass. It never blocks.
func (a *addressReconciler) wake() {
	goroutine.Wake(a.wakeup)
}

// verify starts a pass that also checks for external changes to the addresses. It never blocks.
func (a *addressReconciler) verify() {
	a.verifyAll.Store(true)
	a.wake()
}

// Run reconciles until ctx is done, and then once more.
func (a *addressReconciler) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()

	for running := true; running; {
		select {
		case <-ctx.Done():
			running = false
		case <-a.wakeup:
		case <-timer.C:
		}

		a.notifyRoles(true, false)
		next := a.reconcile()
		next = earliest(next, a.notifyRoles(false, running))
		if !next.IsZero() {
			timer.Reset(time.Until(next))
		}
	}
}

// notifyRoles reports the clients that have become active since the last call or, if active is false, those that have become
// inactive and released their addresses. The callback may be slow, so it runs without the lock. With mayLinger, it
// returns when a delayed report is due, or zero.
func (a *addressReconciler) notifyRoles(active, mayLinger bool) (due time.Time) {
	var news []*applied
	roles := map[string]bool{}
	a.mu.Lock()
	for c, state := range a.clients {
		if state.role != nil && *state.role == active {
			continue // the usual case
		}
		if a.paused || c.desiredState().active != active {
			continue
		}
		if stillReleasing := !active && len(state.addresses) > 0; stillReleasing {
			continue
		}
		if mayLinger && time.Now().Before(state.roleLasts) {
			due = earliest(due, state.roleLasts)
			continue
		}

		news = append(news, state)
		roles[c.name()] = active
	}
	a.mu.Unlock()

	if len(news) == 0 {
		return due
	}

	a.roles(roles)

	a.mu.Lock()
	defer a.mu.Unlock()
	for _, state := range news {
		state.role = &active
	}
	return due
}

// reconcileNow runs a pass synchronously.
func (a *addressReconciler) reconcileNow() {
	a.reconcile()
	a.wake() // so that Run gets the time of the next pass
}

// reconcile makes one pass. It returns when the next one is due, or zero.
func (a *addressReconciler) reconcile() (next time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.paused {
		return time.Time{}
	}

	check := a.verifyAll.Swap(false)
	busy := a.clients
	if !check && !a.removedSome {
		busy = a.busyClients(time.Now())
	}

	// Remove before adding: an address may move from one client to another.
	for c, state := range busy {
		if a.removeUnwanted(c, state, c.desiredState()) {
			a.removedSome = true
		}
	}
	if check {
		a.evictStrays()
	}

	// The kernel may have removed the addresses of any client along with these.
	if a.removedSome {
		check = true
		busy = a.clients
	}
	active := a.activeClients(busy, check)
	a.notifyAcquiring(active)
	a.addMissing(active)

	// Announce, and find out when the next pass is due.
	for c, state := range busy {
		a.announceDue(c, state)
		state.due = earliest(state.nextAnnouncement(), state.removeRetry)
	}

	for _, state := range a.clients {
		next = earliest(next, state.due)
	}

	a.removedSome = false
	return next
}

// earliest returns the earliest of the times that are not zero.
func earliest(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if t.IsZero() {
			continue
		}
		if first.IsZero() || t.Before(first) {
			first = t
		}
	}
	return first
}

// busyClients returns the clients with pending work.
func (a *addressReconciler) busyClients(now time.Time) map[client]*applied {
	busy := map[client]*applied{}
	for c, state := range a.clients {
		if !state.isSettled(c.desiredState(), now) {
			busy[c] = state
		}
	}
	return busy
}

// removeUnwanted removes what is applied but no longer desired. It reports whether there was anything.
func (a *addressReconciler) removeUnwanted(c client, state *applied, w *desired) bool {
	// An inactive client wants nothing. Its interface with the virtual MAC keeps the addresses, but goes on standby.
	standby := ""
	if !w.active {
		a.notifyReleasing(c, state, w)
		state.forgetAnnouncements()
		for _, obsolete := range []kernelTask{addRoutes, addRules, announceVIPs} {
			c.attempted(obsolete, nil)
		}
		standby = w.virtual
		w = &desired{}
	}

	gone := sets.Difference(state.addresses, w.addresses)
	routes := sets.Difference(state.routes, w.routes)
	rules := sets.Difference(state.rules, w.rules)
	if len(gone) == 0 && len(routes) == 0 && len(rules) == 0 {
		c.attempted(removeUnwanted, nil)
		state.removeRetry = time.Time{}
		return false
	}
	if time.Now().Before(state.removeRetry) {
		return false
	}

	state.removeRetry = time.Time{}

	// A rule that cannot be removed must not keep the addresses on this director.
	ruleErr := a.rules.RemoveRules(rules)
	err := a.routes.RemoveRoutes(routes)
	if err == nil {
		err = byInterface(a.unshared(c, gone), func(iface string, addresses []netip.Prefix) error {
			if iface == standby {
				_, err := a.links.StandBy(iface)
				return err
			}
			return a.addresses.Remove(iface, addresses)
		})
	}
	err = errors.Join(ruleErr, err)
	c.attempted(removeUnwanted, err)
	if err != nil {
		state.removeRetry = time.Now().Add(addressRetry)
		return false
	}

	state.addresses = sets.Difference(state.addresses, gone)
	state.routes = sets.Difference(state.routes, routes)
	state.rules = sets.Difference(state.rules, rules)
	return true
}

// evictStrays removes addresses from interfaces whose clients are not active. They were added externally or reappeared with
// an interface, and conflict with the active router's.
func (a *addressReconciler) evictStrays() {
	wanted := a.wantedAddresses()
	idle := a.idleClients()

	// An address may belong to an active client too. An interface with a virtual MAC keeps its addresses on standby.
	var unwanted []placedVIP
	for _, w := range idle {
		for _, p := range w.addresses {
			if !wanted[p.key()] && p.iface != w.virtual {
				unwanted = append(unwanted, p)
			}
		}
	}

	found := map[addressKey]netip.Prefix{}
	err := byInterface(unwanted, func(iface string, addresses []netip.Prefix) error {
		evicted, err := a.addresses.Evict(iface, addresses)
		for _, p := range evicted {
			found[placedVIP{iface: iface, prefix: p}.key()] = p
		}
		return err
	})

	for c, w := range idle {
		if w.virtual != "" {
			wasUp, bad := a.links.StandBy(w.virtual)
			if wasUp {
				c.evicted(prefixesOf(w.addresses))
			}
			err = errors.Join(err, bad)
		}

		var evicted []netip.Prefix
		for _, p := range w.addresses {
			if actual, ok := found[p.key()]; ok {
				evicted = append(evicted, actual)
			}
		}
		if len(evicted) > 0 {
			c.evicted(evicted)
		}

		if err != nil {
			c.warn("look for stray virtual addresses", err)
			err = nil // report it once
		}
	}
}

// wantedAddresses returns the addresses of all active clients.
func (a *addressReconciler) wantedAddresses() map[addressKey]bool {
	wanted := map[addressKey]bool{}
	for c := range a.clients {
		if w := c.desiredState(); w.active {
			for _, p := range w.addresses {
				wanted[p.key()] = true
			}
		}
	}
	return wanted
}

// idleClients returns the clients that are not active and have nothing left to remove.
func (a *addressReconciler) idleClients() map[client]*desired {
	all := map[client]*desired{}
	for c, state := range a.clients {
		if w := c.desiredState(); !w.active && len(state.addresses) == 0 {
			all[c] = w
		}
	}
	return all
}

// activeClients returns the active clients whose desired state has changed, or all active clients if check is set.
func (a *addressReconciler) activeClients(clients map[client]*applied, check bool) map[client]*desired {
	active := map[client]*desired{}
	for c, state := range clients {
		w := c.desiredState()
		needsWork := check || w != state.fulfilled
		if !w.active || !needsWork {
			continue
		}

		// The role is reported before the addresses are added. A client that has become active since notifyRoles waits for
		// the next pass.
		roleReported := state.role != nil && *state.role
		if !roleReported {
			a.wake()
			continue
		}

		active[c] = w
	}
	return active
}

// addMissing adds all missing addresses before the first announcement, because announcing is slow. There may be hundreds of
// clients, so it batches their addresses by interface.
func (a *addressReconciler) addMissing(clients map[client]*desired) {
	var all []placedVIP
	for _, w := range clients {
		all = append(all, w.addresses...)
	}

	added, err := a.ensureAddresses(all)
	isNew := make(map[placedVIP]bool, len(added))
	for _, p := range added {
		isNew[p] = true
	}

	for c, w := range clients {
		// The batch may have failed because of another client, so each client tries again separately.
		var failure error
		if err != nil {
			var more []placedVIP
			more, failure = a.ensureAddresses(w.addresses)
			for _, p := range more {
				isNew[p] = true
			}
		}

		var own []placedVIP
		for _, p := range w.addresses {
			if isNew[p] {
				own = append(own, p)
			}
		}
		a.addedMissing(c, a.clients[c], w, own, failure)
	}
}

// addedMissing records which addresses of a client were missing, and adds its routes. Missing addresses are announced
// immediately.
func (a *addressReconciler) addedMissing(c client, state *applied, w *desired, announce []placedVIP, err error) {
	state.addresses = append(state.addresses, sets.Difference(w.addresses, state.addresses)...)
	state.routes = append(state.routes, sets.Difference(w.routes, state.routes)...)
	state.rules = append(state.rules, sets.Difference(w.rules, state.rules)...)
	if err != nil {
		// The client handles the failure.
		state.forgetAnnouncements()
		c.failed(err)
		return
	}

	if missing := alsoIn(announce, state.fulfilled); len(missing) > 0 && !a.removedSome {
		c.restored(prefixesOf(missing))
	}

	a.addRouting(c, state, w)
	goroutine.Wake(w.inService)

	tookOver := state.fulfilled == nil || state.fulfilled.takeovers != w.takeovers
	state.first = state.first || tookOver || len(announce) > 0

	// After a takeover or on request, all addresses are announced, and not only those that were missing.
	if state.fulfilled == nil || state.fulfilled.announcements != w.announcements {
		announce = w.addresses
	}
	state.fulfilled = w
	state.schedule.setGARP(time.Now(), w.garp)
	if len(announce) > 0 {
		state.announceRetry = time.Time{}
	}
	state.unannounced = append(sets.Difference(alsoIn(state.unannounced, w), announce), announce...)
}

func (a *addressReconciler) ensureAddresses(all []placedVIP) (added []placedVIP, err error) {
	fresh := map[addressKey]bool{}
	err = byInterface(all, func(iface string, addresses []netip.Prefix) error {
		these, err := a.addresses.Ensure(iface, addresses)
		for _, p := range these {
			fresh[placedVIP{iface: iface, prefix: p}.key()] = true
		}
		return err
	})

	if len(fresh) > 0 {
		added = slices.DeleteFunc(slices.Clone(all), func(p placedVIP) bool { return !fresh[p.key()] })
	}
	return added, err
}

// add adds a client. If it is not active, addresses that a killed process has left are removed before add returns.
func (a *addressReconciler) add(c client) {
	a.mu.Lock()
	defer a.mu.Unlock()

	w := c.desiredState()
	state := &applied{addresses: w.addresses, routes: w.routes, rules: w.rules}
	a.clients[c] = state
	a.removeUnwanted(c, state, w)
	a.wake() // to retry what could not be removed
}

// remove removes a client and its addresses before it returns.
func (a *addressReconciler) remove(c client) {
	a.mu.Lock()
	defer a.mu.Unlock()

	state := a.clients[c]
	delete(a.clients, c)
	if state.isEmpty() {
		return
	}

	w := c.desiredState()
	a.removeUnwanted(c, state, &desired{virtual: w.virtual, move: w.move})
	a.removedSome = true
	a.verify() // another client may want the same address
}

// addAnnounced adds a client whose addresses another process has added and announced.
func (a *addressReconciler) addAnnounced(c client) {
	a.mu.Lock()
	defer a.mu.Unlock()

	w := c.desiredState()
	seen := *w
	seen.announcements = 0 // there may have been a request since that process counted
	state := &applied{
		addresses: w.addresses,
		routes:    w.routes,
		rules:     w.rules,
		fulfilled: &seen,
		schedule:  announcementSchedule{garp: w.garp},
	}
	state.schedule.refresh(time.Now())

	a.clients[c] = state
	a.wake()
}

// pause stops all work until resume. It returns whether all announcements of each client are complete, apart from
// refreshes.
func (a *addressReconciler) pause() (done map[*virtualRouter]bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.paused = true
	done = make(map[*virtualRouter]bool, len(a.clients))
	for c, state := range a.clients {
		if r, ok := c.(*virtualRouter); ok {
			done[r] = state.isAnnounced(c.desiredState())
		}
	}
	return done
}

func (a *addressReconciler) resume() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.paused = false
	a.verify()
}

// isSettled reports whether the desired state is applied and nothing is due.
func (s *applied) isSettled(w *desired, now time.Time) bool {
	switch {
	case !s.due.IsZero() && !now.Before(s.due):
		return false
	case w.active:
		return w == s.fulfilled
	}
	return s.fulfilled == nil && s.isEmpty()
}

// isEmpty reports whether the client has nothing in the kernel.
func (s *applied) isEmpty() bool { return len(s.addresses)+len(s.routes)+len(s.rules) == 0 }

// forgetAnnouncements is called when the desired state is no longer applied.
func (s *applied) forgetAnnouncements() {
	s.fulfilled = nil
	s.confirmed = routing{}
	s.schedule = announcementSchedule{}
	s.clearUnannounced()
}

func (s *applied) clearUnannounced() {
	s.unannounced = nil
	s.announceRetry = time.Time{}
	s.first = false
	s.turn = time.Time{}
}

// isAnnounced reports whether the desired state is applied and its addresses were announced as often as configured.
// Refreshes do not count.
func (s *applied) isAnnounced(w *desired) bool {
	requestSeen := s.fulfilled != nil && s.fulfilled.announcements == w.announcements
	return requestSeen && len(s.unannounced) == 0 && s.schedule.refreshing()
}
