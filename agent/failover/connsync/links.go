package connsync

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxSilence ends a stream. A partner sends a hello every second, except while it reads its table after a start.
	maxSilence = seedTimeout + 3*helloInterval
	// A partner that cannot be reached is tried again after reconnectInterval. One that responds without a stream reads this
	// director as soon as that changes, which prompts a retry, so offerInterval is only a fallback.
	reconnectInterval, offerInterval = time.Second, 30 * time.Second
	// minAttemptInterval limits the attempts that prompts can cause.
	minAttemptInterval = 100 * time.Millisecond
	// reportAfter covers the restart or upgrade of a partner, and an apply that reaches one director after the other.
	reportAfter = 15 * time.Second
)

var errSilent = errors.New("it has sent nothing for " + maxSilence.String())

// Partners are the other directors.
type Partners interface {
	Known() spec.Partners
	// OpenSync opens the stream of a partner. The error is a reason for an operator. It matches peers.ErrNoSync if the partner
	// derives no sync, and peers.ErrRefused for any other response.
	OpenSync(ctx context.Context, name string) (io.ReadCloser, error)
}

// Interruption is a partner whose connections do not arrive.
type Interruption struct {
	Partner, Reason string
	// Worked means that they have arrived before.
	Worked bool
}

// links keeps a stream open from each partner. It outlives the sessions, so that it remembers which ones have worked.
type links struct {
	partners Partners
	changed  func()
	// review wakes run.
	review chan struct{}

	mu  sync.Mutex
	all map[string]*link
}

// link is the state of one partner's stream. It is attempted, then open, then failed, and then attempted again.
type link struct {
	retry chan struct{}
	// attempted is when the pending attempt began, or zero. abort ends it.
	attempted time.Time
	abort     context.CancelFunc
	open      bool
	// failure is why the last attempt or stream has ended, and since is when the first of a series did.
	failure error
	since   time.Time
	worked  bool
}

func newLinks(partners Partners, changed func()) *links {
	return &links{partners: partners, changed: changed, review: make(chan struct{}, 1), all: map[string]*link{}}
}

// run reads all partners until the context is done. It calls handle from one goroutine for each.
func (ls *links) run(ctx context.Context, handle func([]byte, Arrival)) {
	var readers sync.WaitGroup
	defer readers.Wait()

	stop := map[string]context.CancelFunc{}
	for {
		known := ls.partners.Known()
		for name := range known {
			if stop[name] == nil {
				reading, cancel := context.WithCancel(ctx)
				stop[name] = cancel
				l := ls.linkTo(name)
				readers.Go(func() { ls.keepReading(reading, name, l, handle) })
			}
		}

		for name, cancel := range stop {
			if _, stays := known[name]; !stays {
				cancel()
				delete(stop, name)
			}
		}
		ls.keepOnly(known)

		select {
		case <-ctx.Done():
			return
		case <-ls.review:
		}
	}
}

func (ls *links) linkTo(name string) *link {
	ls.mu.Lock()
	defer ls.mu.Unlock()

	if ls.all[name] == nil {
		ls.all[name] = &link{retry: make(chan struct{}, 1)}
	}
	return ls.all[name]
}

// keepOnly forgets all other partners.
func (ls *links) keepOnly(known spec.Partners) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	maps.DeleteFunc(ls.all, func(name string, _ *link) bool { _, stays := known[name]; return !stays })
}

// prompt tries the partners without a stream again. An attempt that has lost a SYN would wait seconds for the next one.
func (ls *links) prompt() {
	goroutine.Wake(ls.review)

	ls.mu.Lock()
	defer ls.mu.Unlock()
	for _, l := range ls.all {
		if !l.attempted.IsZero() && time.Since(l.attempted) > reconnectInterval {
			l.abort()
		}
		if !l.open {
			goroutine.Wake(l.retry)
		}
	}
}

func (ls *links) keepReading(ctx context.Context, name string, l *link, handle func([]byte, Arrival)) {
	for {
		err := ls.read(ctx, name, l, handle)
		ls.update(func() { l.fail(err) })

		pause := reconnectInterval
		if errors.Is(err, peers.ErrNoSync) || errors.Is(err, peers.ErrRefused) {
			pause = offerInterval
		}
		if !sleep(ctx, minAttemptInterval) {
			return
		}

		select {
		case <-ctx.Done():
			return
		case <-l.retry:
		case <-time.After(pause):
		}
	}
}

// read returns why a stream could not be opened, or has ended.
func (ls *links) read(ctx context.Context, name string, l *link, handle func([]byte, Arrival)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(errSilent) })
	defer silence.Stop()

	ls.update(func() { l.attempted, l.abort = time.Now(), func() { cancel(errSilent) } })
	stream, err := ls.partners.OpenSync(ctx, name)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }() // nothing was written

	ls.update(func() { l.attempted, l.open, l.worked, l.failure = time.Time{}, true, true, nil })
	handle(nil, Resumed)
	defer handle(nil, Ended)

	for frames := bufio.NewReaderSize(stream, maxBatch); ; {
		silence.Reset(maxSilence)
		message, err := readFrame(frames)
		if err != nil {
			return cmp.Or(context.Cause(ctx), errors.New("its stream has ended"))
		}

		silence.Stop() // a busy kernel here is not the partner's silence
		if len(message) == 0 {
			handle(nil, Skipped)
		} else {
			handle(message, Received)
		}
	}
}

// update changes a link, and reports if that opens or closes a stream.
func (ls *links) update(change func()) {
	ls.mu.Lock()
	before := ls.openLocked()
	change()
	changed := !slices.Equal(before, ls.openLocked())
	ls.mu.Unlock()

	if changed {
		ls.changed()
	}
}

func (l *link) fail(err error) {
	if l.failure == nil {
		l.since = time.Now()
	}
	l.attempted, l.open, l.failure = time.Time{}, false, err
}

// open returns the partners with a stream.
func (ls *links) open() []string {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return ls.openLocked()
}

func (ls *links) openLocked() (names []string) {
	for name, l := range ls.all {
		if l.open {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// haveWorked reports whether any stream was ever open.
func (ls *links) haveWorked() bool {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(ls.all)), func(l *link) bool { return l.worked })
}

// interruptions omits the partners that derive no sync: they need none, or report their own obstacle.
func (ls *links) interruptions() (all []Interruption) {
	ls.mu.Lock()
	defer ls.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(ls.all)) {
		l := ls.all[name]
		lasts := l.failure != nil && time.Since(l.since) >= reportAfter
		if lasts && !errors.Is(l.failure, peers.ErrNoSync) {
			all = append(all, Interruption{Partner: name, Reason: l.failure.Error(), Worked: l.worked})
		}
	}
	return all
}
