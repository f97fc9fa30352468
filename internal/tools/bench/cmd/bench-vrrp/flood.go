package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// flooded returns the virtual routers that are flooded: a single one with a short interval, and many.
func flooded(s settings) []virtualRouters {
	return []virtualRouters{{count: 1, interval: 10 * time.Millisecond}, {count: s.instances, interval: s.interval}}
}

// floods returns the kinds of messages that the segment is flooded with.
func floods(v virtualRouters) []flood {
	vrid := func(i int) byte { return byte(1 + i%v.count) }
	return []flood{
		{"no flood", nil},
		{"bad checksums", func(i int) []byte { return corruptChecksum(lowestPriorityAdvert(v, vrid(i))) }},
		{"unknown VRID", func(int) []byte { return lowestPriorityAdvert(v, 0) }},
		{"low priority", func(i int) []byte { return lowestPriorityAdvert(v, vrid(i)) }},
	}
}

type flood struct {
	name    string
	message func(i int) []byte // returns the i-th message
}

// lowestPriorityAdvert returns the VRRP message of an advert that no router yields to. Its checksum includes the
// pseudo-header, which both programs accept.
func lowestPriorityAdvert(v virtualRouters, vrid byte) []byte {
	const version, typ, priority, count = 3, 1, 1, 1
	b := []byte{version<<4 | typ, vrid, priority, count}
	b = binary.BigEndian.AppendUint16(b, uint16(v.interval/(10*time.Millisecond)))
	b = append(b, 0, 0)
	b = append(b, virtual(int(vrid)).Addr().AsSlice()...)
	source, group := flooder().As4(), vrrpGroup()
	pseudo := append(append(source[:], group[:]...), 0, vrrpProtocol, 0, byte(len(b)))
	binary.BigEndian.PutUint16(b[6:], checksum(append(pseudo, b...)))
	return b
}

// corruptChecksum makes the checksum wrong.
func corruptChecksum(message []byte) []byte {
	message[6]++
	return message
}

func flooder() netip.Addr { return netip.MustParseAddr("198.18.0.66") }
func vrrpGroup() [4]byte  { return [4]byte{224, 0, 0, 18} }

// measureFlood has a host flood the segment with VRRP as fast as a thread can send, on idle cores and on
// busy ones. A flood may cause no transition that does not happen without it.
func measureFlood(ctx context.Context, s settings, dir string, r *bench.Report) error {
	for _, v := range flooded(s) {
		err := comparePairs(ctx, s, dir, v, func(ours, theirs *pair) error {
			seen := map[*pair][]floodResult{}
			for _, p := range s.measured(ours, theirs) {
				if err := p.startInTurn(ctx, v); err != nil && p == ours {
					return err
				}
				var err error
				if seen[p], err = p.runFloods(ctx, s, v); err != nil {
					return err
				}
				if err := errors.Join(p.preferred.stop(), p.other.stop()); err != nil {
					return err
				}
			}
			for i, a := range seen[ours] {
				var peer *floodResult
				if results := seen[theirs]; results != nil {
					peer = &results[i]
				}
				addFloodResult(r, v, a, peer)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// floodResult is what one flood did.
type floodResult struct {
	what    string
	control bool    // neither flood nor load
	rate    float64 // datagrams a second
	// changes counts transitions. silence is the longest time without an advert of the preferred program, for any one
	// virtual router.
	changes int
	silence time.Duration
	late    bench.Histogram
}

func addFloodResult(r *bench.Report, v virtualRouters, ours floodResult, theirs *floodResult) {
	rates := []bench.Values{bench.Ours(ours.rate)}
	gaps := []bench.Values{bench.Ours(ours.silence.Seconds())}
	transitions := []bench.Values{bench.Ours(float64(ours.changes))}
	if theirs != nil {
		rates = append(rates, bench.Peer("keepalived", theirs.rate))
		gaps = append(gaps, bench.Peer("keepalived", theirs.silence.Seconds()))
		transitions = append(transitions, bench.Peer("keepalived", float64(theirs.changes)))
	}

	r.Add(ours.what+": flood rate", bench.PerSecond, bench.Bound{}, rates...)
	r.AddP99("advert delay", bench.Bound{}, ours.late)
	if ours.control {
		addStabilityControl(r, ours.what, v, gaps, transitions)
		return
	}
	r.Add("  longest advert gap", bench.Seconds, bench.Bound{}, gaps...)
	r.Add("  unwanted transitions", bench.Number, bench.Bound{}, transitions...)
}

// runFloods runs all floods, first on idle cores and then on busy ones.
func (p *pair) runFloods(ctx context.Context, s settings, v virtualRouters) (all []floodResult, err error) {
	host, err := p.Network.AddHost("flooder", netip.PrefixFrom(flooder(), 16))
	if err != nil {
		return nil, err
	}
	for _, cores := range []string{"idle", "busy"} {
		stop := func() error { return nil }
		if cores == "busy" {
			if stop, err = loadAllCores(ctx); err != nil {
				return nil, err
			}
		}
		for _, f := range floods(v) {
			r, err := p.runFlood(ctx, s, host, f)
			if err != nil {
				return nil, errors.Join(err, stop())
			}
			r.what = fmt.Sprintf("%s, %s CPUs, %s for %s", v, cores, f.name, s.flood)
			r.control = cores == "idle" && f.message == nil
			all = append(all, r)
			p.waitForRecovery(ctx, v)
		}
		if err := stop(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// waitForRecovery waits until the preferred program is active again after a flood. It gives up soon, since some
// programs take minutes.
func (p *pair) waitForRecovery(ctx context.Context, v virtualRouters) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_ = p.wire.waitForActive(ctx, v.count, bench.Address1(), 10*v.interval)
}

func (p *pair) runFlood(ctx context.Context, s settings, from *lab.Host, f flood) (r floodResult, err error) {
	before, err := p.lateness(ctx)
	if err != nil {
		return r, err
	}
	changes := p.wire.transitionCount()
	p.wire.resetSilence()
	sent, err := f.send(ctx, from, s.flood)
	if err != nil {
		return r, err
	}
	r.rate, r.silence = float64(sent)/s.flood.Seconds(), p.wire.longestSilence()
	r.changes = p.wire.transitionCount() - changes
	after, err := p.lateness(ctx)
	r.late = after.Since(before)
	return r, err
}

// send sends the messages as fast as it can for that long, and returns how many were sent.
func (f flood) send(ctx context.Context, from *lab.Host, howLong time.Duration) (sent int, err error) {
	ctx, cancel := context.WithTimeout(ctx, howLong)
	defer cancel()
	if f.message == nil {
		<-ctx.Done()
		return 0, nil
	}
	var fd int
	err = from.Do(func() (err error) {
		fd, err = floodSocket()
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("open the flooder's socket: %w", err)
	}
	defer func() { err = errors.Join(err, unix.Close(fd)) }()
	messages := make([][]byte, 256)
	for i := range messages {
		messages[i] = f.message(i)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	to := &unix.SockaddrInet4{Addr: vrrpGroup()}
	for ; ctx.Err() == nil; sent++ {
		if err := unix.Sendto(fd, messages[sent%len(messages)], 0, to); err != nil && !errors.Is(err, unix.ENOBUFS) {
			return sent, fmt.Errorf("flood: %w", err)
		}
	}
	return sent, nil
}

func floodSocket() (fd int, err error) {
	if fd, err = unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, vrrpProtocol); err != nil {
		return -1, err
	}
	eth0, err := net.InterfaceByName("eth0")
	if err == nil {
		err = errors.Join(
			unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_IF,
				&unix.IPMreqn{Ifindex: int32(eth0.Index)}),
			unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_TTL, 255),
			bench.AcceptOnly(fd))
	}
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}
