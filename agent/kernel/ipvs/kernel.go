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

// KernelConfig configures a Kernel.
type KernelConfig struct {
	// Namespace is the path of a network namespace, such as /run/netns/d1. Defaults to that of the calling thread.
	Namespace string
	// Timeout limits each call, unless the context's deadline is earlier. Defaults to 10 s.
	Timeout time.Duration
}

// The kernel responds in microseconds, but may have to load a scheduler's module first.
const defaultTimeout = 10 * time.Second

// Kernel is the table of the running kernel. It is safe for concurrent use, and serializes calls.
type Kernel struct {
	namespace string
	timeout   time.Duration

	mu     sync.Mutex
	socket *socket // nil while disconnected
}

// NewKernel returns the kernel's table. It connects lazily, so the IPVS module may be loaded later.
func NewKernel(c KernelConfig) *Kernel {
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	return &Kernel{namespace: c.Namespace, timeout: c.Timeout}
}

// Close closes the socket. A later call reopens it.
func (k *Kernel) Close() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.disconnect()
	return nil
}

// Info returns the version of the kernel's IPVS, such as 1.2.1, or ErrUnavailable.
func (k *Kernel) Info(ctx context.Context) (version string, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		reply, err := k.socket.get(ctx, commandInfo, nil)
		if err != nil {
			return err
		}
		version, err = decodeInfo(reply)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read the IPVS version: %w", err)
	}
	return version, nil
}

// Read returns the whole table, including foreign services, and the kernel's counters. The destinations of a service may be
// shared with an earlier result: do not modify them.
//
// The kernel's list of services may lack some while others are deleted, in any network namespace. So Read looks up each
// expected service by its key if the list lacks it. Absence from the result is conclusive only for expected services.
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

// ReadServices returns the part of the table that has these keys. It omits services that do not exist. Destinations may be
// shared, as with Read.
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

// ReadTraffic returns the counters of the given services, omitting missing ones. It does not read their real servers.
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

// Apply executes the operations in order, in batches. It continues after a failure, and returns the joined errors, each an
// *Error. Adding an existing object edits it, and deleting a missing one succeeds. writes is the number of write messages
// sent.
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

// Load preloads the modules of a scheduler and of a persistence engine, which may be "". Adding a service is then fast, and
// works even if modules can no longer be loaded. Load adds no service: it sends an invalid prefix length, which the kernel
// rejects only after loading the modules.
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
		// The kernel has accepted the invalid service after all.
		op.Action = DeleteService
		_, err = k.send(ctx, []Op{op})
		return err
	case errors.Is(err, syscall.EINVAL), errors.Is(err, syscall.EEXIST), errors.Is(err, syscall.EAFNOSUPPORT):
		return nil
	}
	return fmt.Errorf("load the modules for a service: %w: %s", err, hint(op, err))
}

// batchBytes is the size limit of a batch. The kernel allocates one buffer for each send.
const batchBytes = 32 << 10

// send is a sender.
func (k *Kernel) send(ctx context.Context, ops []Op) (results []error, err error) {
	for len(ops) > 0 {
		var part []error
		err := k.withSocket(ctx, func(ctx context.Context) (err error) {
			part, err = k.socket.write(ctx, ops)
			return err
		})
		if err != nil {
			return results, err
		}

		results = append(results, part...)
		ops = ops[len(part):]
		if slices.ContainsFunc(part, func(err error) bool { return errors.Is(err, syscall.EPERM) }) {
			break
		}
	}
	return results, nil
}

// read calls do, which must only read. If the kernel does not know the family anymore, because its module was unloaded, it
// looks for the family and calls do again.
func (k *Kernel) read(ctx context.Context, do func(context.Context) error) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	err := k.withSocket(ctx, do)
	if errors.Is(err, syscall.ENOENT) {
		k.disconnect()
		err = k.withSocket(ctx, do)
	}

	if errors.Is(err, syscall.EPERM) {
		return fmt.Errorf("%w: %s", err, forbiddenHint)
	}
	return err
}

// withSocket calls do with an open socket. If the kernel does not reply, it closes the socket, because a late reply could
// be mistaken for that of a later request.
func (k *Kernel) withSocket(ctx context.Context, do func(context.Context) error) error {
	if err := k.connect(ctx); err != nil {
		return err
	}

	err := do(ctx)
	if _, replied := errors.AsType[syscall.Errno](err); err != nil && !replied {
		k.disconnect()
	}
	return err
}

// connect provides a socket whose family is resolved.
func (k *Kernel) connect(ctx context.Context) (err error) {
	if err := k.open(); err != nil {
		return err
	}
	if k.socket.family != 0 {
		return nil
	}

	// On a host without IPVS, every call looks for the family again. The socket stays open, because its buffers are large.
	k.socket.family, err = k.socket.findFamily(ctx)
	if err != nil && !errors.Is(err, ErrUnavailable) {
		k.disconnect()
	}
	return err
}

// open opens the socket if there is none.
func (k *Kernel) open() error {
	if k.socket != nil {
		return nil
	}

	namespace := netns.None()
	if k.namespace != "" {
		var err error
		namespace, err = netns.GetFromPath(k.namespace)
		if err != nil {
			return fmt.Errorf("open network namespace %s: %w", k.namespace, err)
		}
		defer func() { _ = namespace.Close() }()
	}

	s, err := openSocket(namespace, k.timeout)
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
	// Either the kernel lacks the object of a message, or it does not know the family anymore, because its module was
	// reloaded. In the second case none of the operations was executed.
	family, err := c.findFamily(ctx)
	if err == nil && family != c.family {
		c.family = family
		return c.write(ctx, ops)
	}
	return results, err
}
