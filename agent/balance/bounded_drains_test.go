package balance

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type stalledDrains chan struct{}

func (s stalledDrains) End(map[spec.ServerKey]spec.Drain) error {
	<-s
	return nil
}

func TestEndOfADrainWaitsOnlyOnceForAStalledDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, began := make(stalledDrains), time.Now()
		c := testConfig(ipvs.NewFake(), healthy{})
		c.Drains = disk
		drains := New(c).drains
		for range 3 {
			if err := drains.End(nil); !errors.Is(err, errDiskBusy) || time.Since(began) != diskTimeout {
				t.Errorf("after %s: %v", time.Since(began), err)
			}
		}
		close(disk)
		synctest.Wait()
		if err := drains.End(nil); err != nil {
			t.Errorf("with a working disk: %v", err)
		}
	})
}
