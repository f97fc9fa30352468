package balance

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// diskTimeout is how long a pass waits for the disk. Health changes and takeovers queue behind it.
const diskTimeout = time.Second

var errDiskBusy = errors.New("the write is still waiting for the disk")

// boundedDrains lets a slow write finish in the background. A later pass repeats it.
type boundedDrains struct {
	disk    Drains
	writing atomic.Bool
}

func (d *boundedDrains) End(ended map[spec.ServerKey]spec.Drain) error {
	if d.writing.Swap(true) {
		return errDiskBusy
	}

	result := make(chan error, 1)
	go func() {
		err := d.disk.End(ended)
		d.writing.Store(false)
		result <- err
	}()

	select {
	case err := <-result:
		return err
	case <-time.After(diskTimeout):
		return errDiskBusy
	}
}
