package ipvs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netns"
)

// KernelConfig says which table a Kernel is.
type KernelConfig struct {
	// Namespace is the path of a network namespace, /run/netns/d1. Empty is that of the calling
	// thread.
	Namespace string
	// Timeout is how long the kernel may take to answer one call, unless the context's deadline is
	// nearer. 0 is 10 s.
	Timeout time.Duration
}

// The kernel answers in microseconds, but may have to load a scheduler's module first.
const defaultTimeout = 10 * time.Second

// Kernel is the table of the running kernel. It may be used by several goroutines; one call is under
// way at a time.
type Kernel struct {
	namespace string
	timeout   time.Duration

	mu     sync.Mutex
	socket *socket // nil while there is none
}

// NewKernel returns the kernel's table. It opens nothing: each call does what is needed, so that a
// module that is loaded later is noticed.
func NewKernel(c KernelConfig) *Kernel {
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	return &Kernel{namespace: c.Namespace, timeout: c.Timeout}
}

// Close gives the socket back. A call after it opens it again.
func (k *Kernel) Close() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.disconnect()
	return nil
}

// Info returns the version of the kernel's IPVS, such as 1.2.1, or ErrUnavailable.
func (k *Kernel) Info(ctx context.Context) (version string, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		answer, err := k.socket.get(ctx, commandInfo, nil)
		if err != nil {
			return err
		}
		version, err = decodeInfo(answer)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read the IPVS version: %w", err)
	}
	return version, nil
}

// Read returns the whole table, services of others included, and the kernel's counters. The destinations of a service
// may be shared with an earlier result: do not write to them.
//
// The kernel's list of services may lack some while others are deleted, in any network namespace. So Read asks for each
// expected service by its key if the list lacks it. Only of these is it certain that the kernel does not have them.
func (k *Kernel) Read(ctx context.Context, expected ...ServiceKey) (table Table, stats Stats, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		table, stats, err = k.socket.readTable(ctx, expected)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read the IPVS table: %w", err)
	}
	return table, stats, nil
}

// ReadServices returns the part of the table that has these keys. A service that is not in the kernel's
// table is not in the part, either. Destinations may be shared, as those of Read.
func (k *Kernel) ReadServices(ctx context.Context, keys ...ServiceKey) (table Table, stats Stats, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		table, stats = Table{}, Stats{}
		for _, key := range keys {
			if err := k.socket.readService(ctx, key, table, stats); err != nil {
				return fmt.Errorf("read %s: %w", key, err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read the IPVS table: %w", err)
	}
	return table, stats, nil
}

// ReadTraffic returns the counters of those of these services that the table has. It does not read their real servers.
func (k *Kernel) ReadTraffic(ctx context.Context, keys ...ServiceKey) (stats Stats, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		stats = Stats{}
		for _, key := range keys {
			if _, err := k.socket.readOptions(ctx, key, Table{}, stats); err != nil {
				return fmt.Errorf("read the counters of %s: %w", key, err)
			}
		}
		return nil
	})
	return stats, err
}

// Apply carries the operations out, in order and many in one send. One that fails does not stop the others; the errors
// are joined, each an *Error. An object to add that is there already is edited, and one to delete that is gone already
// is no error. Writes is the number of messages sent that change something.
func (k *Kernel) Apply(ctx context.Context, ops []Op) (writes int, err error) {
	if len(ops) == 0 {
		return 0, nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.connect(ctx); err != nil {
		return 0, fmt.Errorf("change the IPVS table: %w", err)
	}
	return applyAll(ops, func(ops []Op) ([]error, error) { return k.send(ctx, ops) })
}

// Load has the kernel load the modules of a scheduler and of a persistence engine, which may be "". Then adding a service
// takes no time, also where no module can be loaded any more. No service is added: the kernel refuses the prefix length,
// at which it looks after it has found the modules.
func (k *Kernel) Load(ctx context.Context, scheduler, engine string) error {
	const tooLong = 129
	k.mu.Lock()
	defer k.mu.Unlock()
	op := Op{
		Action: AddService, Service: AddressKey(TCP, netip.AddrPortFrom(netip.IPv6Loopback(), 1)),
		Options: Options{Scheduler: scheduler, Persistence: Persistence{Timeout: 1, PrefixLength: tooLong, Engine: engine}},
	}
	results, err := k.send(ctx, []Op{op})
	if err == nil {
		err = results[0]
	}
	switch {
	case err == nil:
		op.Action = DeleteService
		_, err = k.send(ctx, []Op{op})
		return err
	case errors.Is(err, syscall.EINVAL), errors.Is(err, syscall.EEXIST), errors.Is(err, syscall.EAFNOSUPPORT):
		return nil
	}
	return fmt.Errorf("load the modules for a service: %w: %s", err, hint(op, err))
}

// batchBytes is how much is sent at once. The kernel takes all of a send in one piece of memory.
const batchBytes = 32 << 10

// send is a sender.
func (k *Kernel) send(ctx context.Context, ops []Op) (results []error, err error) {
	for len(ops) > 0 {
		var part []error
		if err := k.withSocket(ctx, func(ctx context.Context) error {
			part, err = k.socket.write(ctx, ops)
			return err
		}); err != nil {
			return results, err
		}
		results, ops = append(results, part...), ops[len(part):]
		if slices.ContainsFunc(part, func(err error) bool { return errors.Is(err, syscall.EPERM) }) {
			break
		}
	}
	return results, nil
}

// read calls do, which must only read. If the kernel does not know the family any more, because its module was
// unloaded, it looks for the family and calls do again.
func (k *Kernel) read(ctx context.Context, do func(context.Context) error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	err := k.withSocket(ctx, do)
	if errors.Is(err, syscall.ENOENT) {
		k.disconnect()
		err = k.withSocket(ctx, do)
	}
	return err
}

// withSocket calls do with an open socket. A socket on which the kernel did not answer is closed: the answer may still
// come, and would be taken for that to a later request.
func (k *Kernel) withSocket(ctx context.Context, do func(context.Context) error) error {
	if err := k.connect(ctx); err != nil {
		return err
	}
	err := do(ctx)
	if _, answered := errors.AsType[syscall.Errno](err); err != nil && !answered {
		k.disconnect()
	}
	return err
}

// connect opens the socket if there is none.
func (k *Kernel) connect(ctx context.Context) error {
	if k.socket != nil {
		return nil
	}
	namespace := netns.None()
	if k.namespace != "" {
		var err error
		if namespace, err = netns.GetFromPath(k.namespace); err != nil {
			return fmt.Errorf("open network namespace %s: %w", k.namespace, err)
		}
		defer func() { _ = namespace.Close() }()
	}
	s, err := openSocket(ctx, namespace, k.timeout)
	if err != nil {
		return err
	}
	k.socket = s
	return nil
}

func (k *Kernel) disconnect() {
	if k.socket != nil {
		k.socket.Close()
		k.socket = nil
	}
}

// write sends as many of the operations as go into one batch, at least one, and returns their results.
func (c *socket) write(ctx context.Context, ops []Op) (results []error, err error) {
	r := c.NewRequest()
	for _, op := range ops {
		r.Add(c.family, 0, generic(op.command(), familyVersion, op.encode))
		if r.Size() > batchBytes && op.Action != LiftDestination {
			break
		}
	}
	results, err = c.Batch(ctx, r)
	if err != nil || !slices.ContainsFunc(results, func(err error) bool { return errors.Is(err, syscall.ENOENT) }) {
		return results, err
	}
	// Either the kernel lacks the object of a message, or it does not know the family any more, because its module was
	// loaded anew. In the second case none of the operations was carried out.
	family, err := c.findFamily(ctx)
	if err == nil && family != c.family {
		c.family = family
		return c.write(ctx, ops)
	}
	return results, err
}
