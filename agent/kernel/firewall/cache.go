package firewall

import (
	"context"
	"encoding/binary"
	"log/slog"
	"os"
	"reflect"
	"sync"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const (
	// minPause separates two reads.
	minPause = time.Second
	// With a firewall that keeps changing, reads take one part in share of the time. After a quiet period, they may
	// take burst without a further pause.
	share = 20
	burst = 15 * time.Second
	// maxWait is how long a read may delay its callers. It is below the half second that a director waits for another.
	maxWait     = 400 * time.Millisecond
	readTimeout = time.Minute
)

// Cache reads the rules again when they may have changed. It does nothing between calls, and is safe for concurrent use.
//
// At most one refresh runs at a time, while busy is set. It is the only writer of rules, seen and failure, so it reads them
// without mu.
type Cache struct {
	Run Runner
	Log *slog.Logger
	// Changed is called when the rules differ from the previous ones, unless it is nil. It must not block.
	Changed func()
	// read and generation replace the kernel in tests.
	read       func(context.Context, Runner, Depth) (*Host, error)
	generation func(last generation) generation

	mu      sync.Mutex
	rules   *Host
	seen    generation
	failure string
	// next is the earliest time of the next read, and repaid is when the reads so far have had their share of pauses.
	next, repaid time.Time
	// reading is closed when the read in progress has finished, or has had maxWait.
	reading <-chan struct{}
	busy    bool
}

// Rules returns the current rules, or nil if they are unknown. If reading them is slow, it returns the previous ones.
func (c *Cache) Rules() *Host {
	c.mu.Lock()
	if !c.busy && !time.Now().Before(c.next) {
		wait, done := context.WithTimeout(context.Background(), maxWait)
		c.reading, c.busy = wait.Done(), true
		go c.refresh(done)
	}
	reading := c.reading
	c.mu.Unlock()

	<-reading

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rules
}

// Expire ends the pause between two reads, for a rare decision that must not rest on old rules.
func (c *Cache) Expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next = time.Time{}
}

func (c *Cache) refresh(done func()) {
	defer done()
	if c.read == nil {
		c.read, c.generation = Read, readGeneration
	}

	began := time.Now()
	now := c.generation(c.seen)
	mayHaveChanged := now != c.seen || now.legacy

	rules, failure := c.rules, ""
	if rules == nil || mayHaveChanged {
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		var err error
		rules, err = c.read(ctx, c.Run, SmallSets)
		if err != nil {
			failure = err.Error()
		} else {
			rules.AgentUntracks = now.nftables // the agent adds its table as soon as a service needs it
		}
	}

	if failure != "" && failure != c.failure {
		c.Log.Warn("cannot read the host firewall, so status does not report the traffic that it drops", "error", failure)
	}

	if isNews := !reflect.DeepEqual(rules, c.rules); isNews && c.Changed != nil {
		defer c.Changed()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.rules = rules
	c.seen = now
	c.failure = failure
	c.busy = false
	c.repaid = later(c.repaid, began).Add(share * time.Since(began))
	c.next = later(time.Now().Add(minPause), c.repaid.Add(-share*burst))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// generation identifies a state of the rules.
type generation struct {
	// probed means that the kernel has been queried for nftables, and nftables that it has them.
	probed, nftables bool
	id               uint32
	// legacy means that iptables-legacy is in use, whose changes have no number.
	legacy bool
}

func readGeneration(last generation) generation {
	g := generation{probed: true, legacy: len(legacyTables("iptables"))+len(legacyTables("ip6tables")) > 0}
	lackedNftables := last.probed && !last.nftables
	if _, missing := os.Stat("/sys/module/nf_tables"); missing != nil && lackedNftables {
		return g // each request would run modprobe
	}

	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return g
	}
	defer func() { _ = conn.Close() }()

	const headerSize = 4 // struct nfgenmsg
	replies, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_GETGEN, Flags: netlink.Request},
		Data:   make([]byte, headerSize),
	})
	if err != nil || len(replies) == 0 || len(replies[0].Data) < headerSize {
		return g
	}

	attributes, _ := netlink.UnmarshalAttributes(replies[0].Data[headerSize:]) // without them, nftables counts as missing
	for _, a := range attributes {
		if a.Type == unix.NFTA_GEN_ID && len(a.Data) == 4 {
			g.nftables = true
			g.id = binary.BigEndian.Uint32(a.Data)
		}
	}
	return g
}
