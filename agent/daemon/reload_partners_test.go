package daemon

import (
	"context"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/relay"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// watchedPartners has no partners, and signals each attempt to list them.
type watchedPartners struct {
	relay.Partners
	listed chan struct{}
}

func (p watchedPartners) Known() spec.Partners {
	goroutine.Wake(p.listed)
	return nil
}

func TestReload_RestartsTheSecondChannel(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(*host.Host) {})
	partners := watchedPartners{listed: make(chan struct{}, 1)}
	a.sys.Relay = relay.New(relay.Config{Partners: partners, Neighbors: struct{ neighbor.Network }{}})
	begin(t, a)

	ctx, cancel := context.WithTimeout(t.Context(), reloadTimeout+time.Second)
	defer cancel()
	if _, err := a.Reload(ctx, a.sys.Config); err != nil {
		t.Fatal(err)
	}

	select {
	case <-partners.listed:
	case <-ctx.Done():
		t.Error("the relay has not read the partners with the new settings")
	}
}
