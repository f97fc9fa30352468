package ipvs

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"syscall"
)

// Fake is an in-memory table that behaves like Kernel, for tests and the memory data plane. It is safe for concurrent use.
type Fake struct {
	mu      sync.Mutex
	table   Table
	stats   map[DestinationKey]DestinationStats
	writes  int
	reads   int
	broken  error
	reject  func(Op) error
	omitted func(ServiceKey) bool
	loaded  []string
}

// NewFake returns an empty table.
func NewFake() *Fake { return &Fake{table: Table{}, stats: map[DestinationKey]DestinationStats{}} }

// Info returns the version "memory".
func (f *Fake) Info(context.Context) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return "memory", f.broken
}

// Load records its arguments. See Kernel.Load.
func (f *Fake) Load(_ context.Context, scheduler, engine string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.loaded = append(f.loaded, scheduler+" "+engine)
	return f.broken
}

// Loaded returns the schedulers and engines that were passed to Load.
func (f *Fake) Loaded() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.loaded)
}

// Read returns a copy of the table, see Kernel.Read.
func (f *Fake) Read(_ context.Context, expected ...ServiceKey) (Table, Stats, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return nil, nil, f.broken
	}

	table := f.table.Clone()
	maps.DeleteFunc(table, func(key ServiceKey, _ Service) bool {
		return f.omitted != nil && f.omitted(key) && !slices.Contains(expected, key)
	})
	f.reads += len(table)
	return table, f.count(table), nil
}

// ReadServices returns a copy of a part of the table, see Kernel.ReadServices.
func (f *Fake) ReadServices(_ context.Context, keys ...ServiceKey) (Table, Stats, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return nil, nil, f.broken
	}

	f.reads += len(keys)
	part := f.table.Part(keys...)
	return part.Clone(), f.count(part), nil
}

// ReadTraffic returns the counters of the given services, see Kernel.ReadTraffic.
func (f *Fake) ReadTraffic(ctx context.Context, keys ...ServiceKey) (Stats, error) {
	_, stats, err := f.ReadServices(ctx, keys...)
	return stats, err
}

// count returns the statistics of the services of a table.
func (f *Fake) count(t Table) Stats {
	stats := make(Stats, len(t))
	for key, service := range t {
		of := ServiceStats{Destinations: make(map[netip.AddrPort]DestinationStats, len(service.Destinations))}
		for server := range service.Destinations {
			of.Destinations[server] = f.stats[DestinationKey{Service: key, Address: server}]
			of.Traffic.add(of.Destinations[server].Traffic)
		}
		stats[key] = of
	}
	return stats
}

// Apply executes the operations. See Kernel.Apply.
func (f *Fake) Apply(_ context.Context, ops []Op) (writes int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return 0, f.broken
	}

	return applyAll(ops, func(ops []Op) (results []error, _ error) {
		for _, op := range ops {
			results = append(results, f.do(op))
			if errors.Is(results[len(results)-1], syscall.EPERM) {
				break
			}
		}
		f.writes += len(results)
		return results, nil
	})
}

// Close does nothing.
func (*Fake) Close() error { return nil }

// String prints the table as ipvsadm -Sn does.
func (f *Fake) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.table.String()
}

// Writes returns the number of operations so far, including rejected ones.
func (f *Fake) Writes() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.writes
}

// Reads returns how many services were read so far.
func (f *Fake) Reads() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reads
}

// Edit simulates an external change, such as one made with ipvsadm.
func (f *Fake) Edit(change func(Table)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f.table)
}

// SetConnections sets the connections of a destination.
func (f *Fake) SetConnections(d DestinationKey, c Connections) {
	f.mu.Lock()
	defer f.mu.Unlock()
	counted := f.stats[d]
	counted.Connections = c
	f.stats[d] = counted
}

// SetTraffic sets the traffic of a destination.
func (f *Fake) SetTraffic(d DestinationKey, t Traffic) {
	f.mu.Lock()
	defer f.mu.Unlock()
	counted := f.stats[d]
	counted.Traffic = t
	f.stats[d] = counted
}

// FailWith makes every call fail with err, until FailWith(nil).
func (f *Fake) FailWith(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.broken = err
}

// Refuse fails each operation for which reject returns an error, until Refuse(nil).
func (f *Fake) Refuse(reject func(Op) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reject = reject
}

// OmitFromList makes Read omit services for which omitted returns true, as the kernel's list may, until
// OmitFromList(nil).
func (f *Fake) OmitFromList(omitted func(ServiceKey) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.omitted = omitted
}

func (f *Fake) do(op Op) error {
	if f.reject != nil {
		if err := f.reject(op); err != nil {
			return err
		}
	}
	return f.table.apply(op)
}

// apply executes an operation as the kernel would, with the kernel's errors (ip_vs_ctl.c).
func (t Table) apply(op Op) error {
	service, exists := t[op.Service]
	if op.Action == AddService {
		if exists {
			return syscall.EEXIST
		}
		t[op.Service] = Service{Options: op.Options, Destinations: map[netip.AddrPort]Destination{}}
		return nil
	}

	if !exists {
		return syscall.ESRCH
	}
	switch op.Action {
	case EditService:
		service.Options = op.Options
		t[op.Service] = service
	case DeleteService:
		delete(t, op.Service)
	default:
		return t.applyToDestination(op)
	}
	return nil
}

// applyToDestination is the part of apply for the destinations of an existing service.
func (t Table) applyToDestination(op Op) error {
	service := t[op.Service]
	_, exists := service.Destinations[op.Server]

	switch op.Action {
	case AddDestination:
		if exists {
			return syscall.EEXIST
		}
		if service.Destinations == nil {
			service.Destinations = map[netip.AddrPort]Destination{}
		}
		service.Order = append(slices.Clip(service.Order), op.Server)
		service.Destinations[op.Server] = op.Destination
		t[op.Service] = service

	case EditDestination:
		if !exists {
			return syscall.ENOENT
		}
		service.Destinations[op.Server] = op.Destination

	case DeleteDestination, LiftDestination:
		if !exists {
			return syscall.ENOENT
		}
		service.Order = slices.DeleteFunc(slices.Clone(service.Order), func(a netip.AddrPort) bool { return a == op.Server })
		delete(service.Destinations, op.Server)
		t[op.Service] = service

	default:
		return errors.ErrUnsupported
	}
	return nil
}
