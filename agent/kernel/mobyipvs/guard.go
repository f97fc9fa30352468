package mobyipvs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/ipvs"
	"github.com/sirupsen/logrus"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// ErrUnusable means that moby/ipvs cannot reach IPVS from this process. No IPVS command was sent.
var ErrUnusable = errors.New("moby/ipvs cannot be used")

// guard tracks the process-wide state of moby/ipvs.
type guard struct {
	// currentFamily returns the generic netlink family ID of IPVS.
	currentFamily func() (uint16, error)
	// setUp triggers the library's one-time setup, and setupTimeout limits how long calls wait for it.
	setUp        func()
	setupTimeout time.Duration

	once         sync.Once
	setupOver    <-chan struct{} // closed when the setup has finished or timed out
	cachedFamily atomic.Uint32   // the ID that the library uses, or 0 if that is unknown
}

var library = guard{currentFamily: lookUpFamily, setUp: setUpQuietly, setupTimeout: 5 * time.Second}

// lookUpFamily avoids netlink.GenlFamilyGet, which reads and sends two bytes beyond its header struct.
func lookUpFamily() (uint16, error) {
	request := nl.NewNetlinkRequest(nl.GENL_ID_CTRL, 0)
	request.AddRawData([]byte{nl.GENL_CTRL_CMD_GETFAMILY, nl.GENL_CTRL_VERSION, 0, 0})
	request.AddRawData(nl.NewRtAttr(nl.GENL_CTRL_ATTR_FAMILY_NAME, nl.ZeroTerminated("IPVS")).Serialize())
	messages, err := request.Execute(unix.NETLINK_GENERIC, 0)
	if err != nil {
		return 0, err
	}

	for _, m := range messages {
		attributes, err := nl.ParseRouteAttrAsMap(m[min(len(m), nl.SizeofGenlmsg):])
		if id := attributes[nl.GENL_CTRL_ATTR_FAMILY_ID].Value; err == nil && len(id) == 2 {
			return nl.NativeEndian().Uint16(id), nil
		}
	}
	return 0, errors.New("the kernel's response has no family ID")
}

// setUpQuietly discards the warning that the library logs if modprobe is missing or not permitted.
func setUpQuietly() {
	defer logrus.SetOutput(logrus.StandardLogger().Out)
	logrus.SetOutput(io.Discard)
	if handle, err := ipvs.New(""); err == nil { // the setup runs even if opening the socket fails
		handle.Close()
	}
}

// check returns nil if the library has cached the ID that IPVS has now.
func (g *guard) check(ctx context.Context) error {
	family, err := g.currentFamily()
	if err != nil {
		return fmt.Errorf("%w: look up the IPVS netlink family: %w", ErrUnusable, err)
	}

	g.once.Do(func() {
		setup, finish := context.WithTimeout(context.Background(), g.setupTimeout)
		g.setupOver = setup.Done()
		go func() {
			defer finish()
			g.setUp()
			if after, err := g.currentFamily(); err == nil && after == family {
				g.cachedFamily.Store(uint32(family))
			}
		}()
	})

	select {
	case <-g.setupOver:
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	switch g.cachedFamily.Load() {
	case uint32(family):
		return nil
	case 0:
		return fmt.Errorf("%w: its setup did not complete", ErrUnusable)
	default:
		return fmt.Errorf("%w: the ip_vs module was reloaded", ErrUnusable)
	}
}

// call passes a new handle to f, and interrupts f when ctx is done.
func (g *guard) call(ctx context.Context, namespace string, f func(*ipvs.Handle) error) (err error) {
	if err := g.check(ctx); err != nil {
		return err
	}

	handle, err := ipvs.New(namespace)
	if err != nil {
		return fmt.Errorf("open a netlink socket: %w", err)
	}
	defer handle.Close()
	defer context.AfterFunc(ctx, handle.Close)()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("moby/ipvs failed on an unexpected reply: %v", p)
		}
	}()

	if err = f(handle); err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
