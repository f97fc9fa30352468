package ipvs

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

// countingKernel simulates the kernel's dumps: it resumes by position in the services of all network namespaces, and does
// not flag concurrent changes.
type countingKernel struct {
	mu sync.Mutex // held while it builds a response

	services     []ServiceKey // of this namespace and of others, in the order of the list
	elsewhere    map[ServiceKey]bool
	destinations []netip.AddrPort // of each service
	// between runs once, after the first part of a multipart dump.
	between func(*countingKernel)
}

// piece is the number of entries that the kernel visits for one part.
const piece = 3

// table returns a Kernel that speaks to it.
func (k *countingKernel) table(t *testing.T) *Kernel {
	t.Helper()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	c := controlSocket(t, time.Minute)
	c.read = map[ServiceKey]destinations{}
	if err := unix.Dup3(pair[0], c.FD(), unix.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}
	if err := unix.Close(pair[0]); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		k.serve(t, pair[1])
	}()
	t.Cleanup(func() {
		_ = unix.Shutdown(pair[1], unix.SHUT_RDWR)
		<-ended
		_ = unix.Close(pair[1])
	})
	table := NewKernel(KernelConfig{})
	table.socket = c
	return table
}

func (k *countingKernel) serve(t *testing.T, fd int) {
	b := make([]byte, 64<<10)
	for {
		n, err := unix.Read(fd, b)
		if n == 0 || err != nil {
			return
		}
		for _, reply := range k.reply(b[:n]) {
			if _, err := unix.Write(fd, reply); err != nil {
				t.Error(err)
				return
			}
		}
	}
}

// reply returns the parts of the reply to a request.
func (k *countingKernel) reply(request []byte) (pieces [][]byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	flags, sequence := binary.NativeEndian.Uint16(request[6:]), binary.NativeEndian.Uint32(request[8:])
	body := request[unix.NLMSG_HDRLEN:]
	encode := func(kind uint16, body []byte) []byte {
		b := binary.NativeEndian.AppendUint32(nil, uint32(unix.NLMSG_HDRLEN+len(body)))
		b = binary.NativeEndian.AppendUint16(b, kind)
		b = binary.NativeEndian.AppendUint16(b, 0)
		b = binary.NativeEndian.AppendUint32(b, sequence)
		return append(binary.NativeEndian.AppendUint32(b, 0), body...)
	}
	service := func(key ServiceKey) []byte {
		return serviceMessage(key, func(e *encoder) { e.options(Options{Scheduler: "rr"}, key.Family()) })
	}
	if flags&unix.NLM_F_DUMP == 0 {
		key, _, _, _ := decodeService(body)
		if !slices.Contains(k.services, key) || k.elsewhere[key] {
			errno := -int32(syscall.ESRCH)
			return [][]byte{encode(unix.NLMSG_ERROR, binary.NativeEndian.AppendUint32(nil, uint32(errno)))}
		}
		return [][]byte{encode(1, service(key))}
	}
	for sent := 0; ; sent += piece {
		var list [][]byte
		if body[0] == commandGetService {
			for _, key := range k.services {
				if list = append(list, nil); !k.elsewhere[key] {
					list[len(list)-1] = encode(1, service(key))
				}
			}
		} else {
			for _, server := range k.destinations {
				list = append(list, encode(1, destinationMessage(server, Destination{Weight: 1})))
			}
		}
		if sent >= len(list) {
			return append(pieces, encode(unix.NLMSG_DONE, make([]byte, 4)))
		}
		pieces = append(pieces, slices.Concat(list[sent:min(sent+piece, len(list))]...))
		if between := k.between; between != nil && sent+piece < len(list) {
			k.between = nil
			between(k)
		}
	}
}

func TestRead_LooksUpServicesMissingFromTheDump(t *testing.T) {
	t.Parallel()
	var own []ServiceKey
	for n := range uint32(10) {
		own = append(own, MarkKey(n+1, IPv4))
	}
	other := MarkKey(100, IPv4)
	for name, c := range map[string]struct {
		between func(*countingKernel)
		want    []ServiceKey
	}{
		"nothing changes": {want: own},
		"a service goes in another namespace": {
			between: func(k *countingKernel) {
				k.services = slices.DeleteFunc(k.services, func(key ServiceKey) bool { return key == other })
			},
			want: own,
		},
		"one of ours goes": {
			between: func(k *countingKernel) {
				k.services = slices.DeleteFunc(k.services, func(key ServiceKey) bool { return key == own[5] })
			},
			want: slices.Concat(own[:5], own[6:]),
		},
	} {
		kernel := &countingKernel{services: append([]ServiceKey{other}, own...), elsewhere: map[ServiceKey]bool{other: true}, between: c.between}
		table, stats, err := kernel.table(t).Read(t.Context(), own...)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(c.want, table.Keys(), cmp.Comparer(func(a, b ServiceKey) bool { return a == b })); diff != "" || len(stats) != len(table) {
			t.Errorf("%s: statistics of %d services (-want +got):\n%s", name, len(stats), diff)
		}
	}
}

func TestRead_RepeatsAnIncompleteListOfDestinations(t *testing.T) {
	t.Parallel()
	var all []netip.AddrPort
	for n := range uint16(10) {
		all = append(all, netip.AddrPortFrom(netip.MustParseAddr("192.0.2.21"), n+1))
	}
	web := MarkKey(1, IPv4)
	kernel := &countingKernel{services: []ServiceKey{web}, destinations: slices.Clone(all)}
	table := kernel.table(t)
	for _, readBefore := range []bool{false, true} {
		kernel.mu.Lock()
		kernel.between = func(k *countingKernel) { k.destinations = k.destinations[1:] }
		kernel.mu.Unlock()
		all = all[1:]
		got, _, err := table.Read(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(all, got[web].Addresses(), cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })); diff != "" {
			t.Errorf("read before %t (-want +got):\n%s", readBefore, diff)
		}
	}
}
