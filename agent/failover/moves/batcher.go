package moves

import (
	"context"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// batchWindow is how long a batch stays open for further keys.
const batchWindow = 20 * time.Millisecond

// batcher merges concurrent lookups, because hundreds of instances may move together. The caller that opens a batch also
// runs it, so all callers must have the same context.
type batcher[Key comparable, Value any] struct {
	lookUp func(context.Context, []Key) map[Key]Value

	// mu guards open and its keys.
	mu   sync.Mutex
	open *batch[Key, Value]
}

// batch is one lookup. values is valid, and never modified, once done is closed.
type batch[Key comparable, Value any] struct {
	keys   []Key
	values map[Key]Value
	done   chan struct{}
}

// get returns values that are no older than the call. They may include those of other keys.
func (b *batcher[Key, Value]) get(ctx context.Context, keys []Key) map[Key]Value {
	b.mu.Lock()
	opens := b.open == nil
	if opens {
		b.open = &batch[Key, Value]{done: make(chan struct{})}
	}
	joined := b.open
	joined.keys = append(joined.keys, keys...)
	b.mu.Unlock()

	if opens {
		goroutine.Sleep(ctx, batchWindow)
		b.mu.Lock()
		b.open = nil
		b.mu.Unlock()

		joined.values = b.lookUp(ctx, joined.keys)
		close(joined.done)
	}

	<-joined.done
	return joined.values
}
