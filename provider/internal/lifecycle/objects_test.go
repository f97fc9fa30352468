package lifecycle

import (
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster/clustertest"
)

func scriptKind() Kind[spec.CheckScript, spec.CheckScriptStatus] {
	return NewKind(spec.CheckScriptKind)
}

func TestOneSnapshotServesAllReads(t *testing.T) {
	t.Parallel()
	agent := clustertest.Start(t, "d1", nil)
	if _, err := agent.Client.CheckScripts().Put(t.Context(), "gateway", spec.DefaultCheckScript(), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	agent.Requests.Store(0)
	d := cluster.NewDirector(agent.Client)
	var wg sync.WaitGroup
	for range 100 {
		wg.Go(func() {
			if o, err := scriptKind().read(t.Context(), d, "gateway"); err != nil || !o.exists {
				t.Errorf("read = %+v, %v", o, err)
			}
		})
	}
	wg.Wait()
	if n := agent.Requests.Load(); n != 1 {
		t.Errorf("100 reads made %d requests", n)
	}
}

func TestReadReturnsWhatWasWritten(t *testing.T) {
	t.Parallel()
	d, k, ctx := cluster.NewDirector(clustertest.Start(t, "d1", nil).Client), scriptKind(), t.Context()
	const key = "gateway"
	if o, err := k.read(ctx, d, key); err != nil || o.exists {
		t.Fatalf("at first: %+v, %v", o, err)
	}
	if _, err := k.put(ctx, d, key, spec.CheckScript{Rise: 7}, client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	if o, err := k.read(ctx, d, key); err != nil || !o.exists || o.spec.Rise != 7 {
		t.Errorf("after the put: %+v, %v", o, err)
	}
	if _, err := k.delete(ctx, d, key, client.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if o, err := k.read(ctx, d, key); err != nil || o.exists {
		t.Errorf("after the delete: %+v, %v", o, err)
	}
}
