package system

import (
	"net/netip"
	"slices"
	"sync"
	"time"
)

// A survey of the sockets follows the last one after minSurveyPause, or after surveyPauseFactor times its duration. That bounds its
// cost on a host with many connections.
const minSurveyPause, surveyPauseFactor = 3 * time.Second, 2000

// LocalClients knows the addresses on which this host's own programs have TCP clients. No configuration shows a proxy that is not
// tracked.
type LocalClients struct {
	// Survey returns those of the VIPs that sockdiag.Served has. Changed is called when its result differs.
	Survey  func() ([]netip.Addr, error)
	Changed func()

	mu        sync.Mutex
	served    []netip.Addr
	surveying bool
	next      time.Time
}

// UseAny answers from the last survey, and starts the next one if it is due. It does not block.
func (c *LocalClients) UseAny(addresses []netip.Addr) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !c.surveying && !time.Now().Before(c.next) {
		c.surveying = true
		go c.survey()
	}
	return slices.ContainsFunc(addresses, func(a netip.Addr) bool { return slices.Contains(c.served, a) })
}

func (c *LocalClients) survey() {
	began := time.Now()
	served, _ := c.Survey() // without sock_diag, the configuration decides alone

	c.mu.Lock()
	changed := !slices.Equal(served, c.served)
	c.served, c.surveying = served, false
	c.next = time.Now().Add(max(minSurveyPause, surveyPauseFactor*time.Since(began)))
	c.mu.Unlock()

	if changed {
		c.Changed()
	}
}
