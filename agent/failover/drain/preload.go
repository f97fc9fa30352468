package drain

import "context"

// preload has the kernel load its modules once an instance has a drain_timeout. Otherwise the first takeover would wait for them.
func (c *Coordinator) preload(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.enabled:
		}

		// The doctor reports what a kernel lacks, and so does a drain.
		if err := c.config.Kernel.Preload(); err != nil {
			c.config.Log.Debug("cannot load the kernel modules for drains", "error", err)
		}
	}
}
