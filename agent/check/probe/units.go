package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	systemBus      = "/run/dbus/system_bus_socket"
	systemdService = "org.freedesktop.systemd1"
	systemdPath    = "/org/freedesktop/systemd1"
	systemdManager = systemdService + ".Manager"
	systemdUnit    = systemdService + ".Unit"
	busProperties  = "org.freedesktop.DBus.Properties"
)

// connectPoll is how often a round looks whether another one has finished connecting.
const connectPoll = 5 * time.Millisecond

// Units reads the state of systemd units from the system bus, which needs no privileges. It connects on first use.
type Units struct {
	// Socket is the path of the bus. It defaults to the system bus.
	Socket string

	connecting longlock.Mutex
	conn       *dbus.Conn

	mu sync.Mutex
	// processes has an entry for each service that has been seen active. It is renewed after a change.
	processes map[string]unitProcesses
	renewed   map[string]bool
	// changed is closed at the next change of a unit.
	changed map[string]chan struct{}
	// names has the configured names of a unit by its object path. A unit may have aliases.
	names map[dbus.ObjectPath][]string
}

// Check reports why a unit cannot be checked on this host. It need not be running or installed yet.
func (u *Units) Check(ctx context.Context) spec.FieldErrors {
	if _, err := u.connect(ctx); err != nil {
		return spec.FieldErrors{{Pointer: "/unit", Detail: err.Error() + ": install and start D-Bus, or use process or a probe instead"}}
	}
	return nil
}

// probe passes like systemctl is-active.
func (u *Units) probe(ctx context.Context, name string) error {
	state, err := u.state(ctx, name)
	processes := u.processesOf(name)
	switch {
	case err != nil && processes.gone():
		return downError{fmt.Errorf("unit %s has no processes left", name)}
	case err != nil:
		// systemd does not respond during a daemon-reload, and the bus may restart. The service runs meanwhile.
		return InconclusiveError{Reason: err, Unit: processes.evidence()}
	case state.active == "active", state.active == "reloading", state.active == "refreshing":
		u.findProcesses(ctx, name, state.object)
		return nil
	case state.load == "not-found":
		notesOf(ctx).unitMissing.Store(true)
		return downError{fmt.Errorf("unit %s does not exist", name)}
	case state.active == "failed":
		return downError{fmt.Errorf("unit %s has failed", name)}
	}
	return downError{fmt.Errorf("unit %s is %s (%s)", name, oneLine(state.active), oneLine(state.sub))}
}

// findProcesses records the control group of an active service, once after each change.
func (u *Units) findProcesses(ctx context.Context, name string, unit dbus.BusObject) {
	u.mu.Lock()
	renewed := u.renewed[name]
	u.mu.Unlock()
	if renewed || !strings.HasSuffix(name, ".service") {
		return
	}

	var group dbus.Variant
	if unit.CallWithContext(ctx, busProperties+".Get", 0, systemdService+".Service", "ControlGroup").Store(&group) != nil {
		return // the next round tries again
	}
	path, _ := group.Value().(string)
	processes := processesIn(path, cgroupRoots)

	u.mu.Lock()
	defer u.mu.Unlock()
	if u.processes == nil {
		u.processes = map[string]unitProcesses{}
		u.renewed = map[string]bool{}
	}
	u.processes[name] = processes
	u.renewed[name] = true
}

func (u *Units) processesOf(name string) unitProcesses {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.processes[name]
}

type unitState struct {
	load, active, sub string
	// job is the type of the queued job, or "".
	job    string
	object dbus.BusObject
}

func (u *Units) state(ctx context.Context, name string) (unitState, error) {
	conn, err := u.connect(ctx)
	if err != nil {
		return unitState{}, err
	}

	var units []struct {
		Name, Description, Load, Active, Sub, Following string
		Path                                            dbus.ObjectPath
		Job                                             uint32
		JobType                                         string
		JobPath                                         dbus.ObjectPath
	}
	manager := conn.Object(systemdService, systemdPath)
	err = manager.CallWithContext(ctx, systemdManager+".ListUnitsByNames", 0, []string{name}).Store(&units)
	switch {
	case err != nil:
		// Requests to a frozen bus would fill the socket, and a blocked write ignores the timeout.
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			_ = conn.Close()
		}
		return unitState{}, fmt.Errorf("systemd cannot be queried: %w", networkReason(ctx, err))
	case len(units) != 1:
		return unitState{load: "not-found"}, nil
	}

	unit := units[0]
	u.remember(unit.Path, name)
	return unitState{load: unit.Load, active: unit.Active, sub: unit.Sub, job: unit.JobType, object: conn.Object(systemdService, unit.Path)}, nil
}

// connect returns the connection, and replaces one that the bus has closed.
func (u *Units) connect(ctx context.Context) (*dbus.Conn, error) {
	// Another caller may wait for systemd with a longer timeout. Waiting that long would count as a stuck round.
	for !u.connecting.TryLock() {
		if !goroutine.Sleep(ctx, connectPoll) {
			return nil, fmt.Errorf("the system bus cannot be reached: %w", context.Cause(ctx))
		}
	}
	defer u.connecting.Unlock()

	if u.conn != nil && u.conn.Connected() {
		return u.conn, nil
	}

	conn, err := u.subscribe(ctx)
	if err != nil {
		return nil, fmt.Errorf("the system bus cannot be reached: %w", networkReason(ctx, err))
	}
	u.conn = conn
	return conn, nil
}

func (u *Units) subscribe(ctx context.Context) (*dbus.Conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "unix", cmp.Or(u.Socket, systemBus))
	if err != nil {
		return nil, err
	}
	conn, err := dbus.NewConn(socket)
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}

	// The handshake takes no context, so only closing the connection interrupts it.
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	if err := requestUnitSignals(conn); err != nil {
		_ = conn.Close()
		return nil, err
	}

	signals := make(chan *dbus.Signal, 64)
	conn.Signal(signals)
	go func() {
		for s := range signals { // until the connection closes
			u.notify(s.Path)
		}
	}()
	return conn, nil
}

// requestUnitSignals logs in to the bus, and has systemd report the changes of all units.
func requestUnitSignals(conn *dbus.Conn) error {
	if err := conn.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Geteuid()))}); err != nil {
		return err
	}
	if err := conn.Hello(); err != nil {
		return err
	}

	err := conn.AddMatchSignal(dbus.WithMatchSender(systemdService), dbus.WithMatchInterface(busProperties), dbus.WithMatchArg(0, systemdUnit))
	if err != nil {
		return err
	}
	return conn.Object(systemdService, systemdPath).Call(systemdManager+".Subscribe", 0).Err
}

func (u *Units) remember(path dbus.ObjectPath, name string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.names == nil {
		u.names = map[dbus.ObjectPath][]string{}
	}
	if !slices.Contains(u.names[path], name) {
		u.names[path] = append(u.names[path], name)
	}
}

func (u *Units) notify(path dbus.ObjectPath) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, name := range u.names[path] {
		delete(u.renewed, name)
		if changed, waited := u.changed[name]; waited {
			close(changed)
			delete(u.changed, name)
		}
	}
}

// NextChange returns a channel that is closed at the next change of a unit.
func (u *Units) NextChange(name string) <-chan struct{} {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.changed == nil {
		u.changed = map[string]chan struct{}{}
	}
	if u.changed[name] == nil {
		u.changed[name] = make(chan struct{})
	}
	return u.changed[name]
}

// Close closes the connection, if there is one.
func (u *Units) Close() error {
	u.connecting.Lock()
	defer u.connecting.Unlock()
	if u.conn == nil {
		return nil
	}
	return u.conn.Close()
}
