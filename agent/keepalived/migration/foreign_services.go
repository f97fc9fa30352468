package migration

import (
	"slices"
	"time"
)

// servicesVerdict is the result of MayManage for some services.
type servicesVerdict struct {
	services  []string
	at        time.Time
	mayManage bool
}

// verdictLifetime keeps each reader of the status from listing the processes.
const verdictLifetime = time.Minute

// MayManage reports whether some foreign IPVS services may belong to a running keepalived, as they do during a migration.
func (g *Guard) MayManage(services []string) bool {
	if len(services) == 0 {
		return false
	}
	if last := g.services.Load(); last != nil && slices.Equal(last.services, services) && time.Since(last.at) < verdictLifetime {
		return last.mayManage
	}

	seen, err := g.current()
	mayManage := len(seen.managed.VirtualServers) > 0 || isFailedRead(err)
	g.services.Store(&servicesVerdict{services, time.Now(), mayManage})
	return mayManage
}
