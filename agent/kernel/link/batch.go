package link

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

const (
	// batchSize is the number of requests in one system call. Each may cause an error message, and all of these have to
	// fit into the socket's buffer.
	batchSize = 128
	// batchTimeout bounds the wait for replies. They usually arrive before the sending call returns, unless they were lost.
	batchTimeout = 5 * time.Second
)

// batcher shares one rtnetlink connection between goroutines.
type batcher struct {
	mu   sync.Mutex
	conn *nlbatch.Conn
}

func openBatcher() (*batcher, error) {
	conn, err := nlbatch.Open(netns.None(), unix.NETLINK_ROUTE, batchTimeout)
	if err != nil {
		return nil, err
	}
	return &batcher{conn: conn}, nil
}

// do sends the requests in order and returns the result of each. If the socket fails, every request of that batch
// without a reply gets the socket's error.
func (b *batcher) do(requests []*nl.NetlinkRequest) []error {
	b.mu.Lock()
	defer b.mu.Unlock()

	outcomes := make([]error, 0, len(requests))
	for chunk := range slices.Chunk(requests, batchSize) {
		batch := b.conn.NewRequest()
		for _, r := range chunk {
			batch.Add(r.Type, r.Flags, func(out []byte) []byte { return append(out, r.Serialize()[unix.NLMSG_HDRLEN:]...) })
		}

		results, err := b.conn.Batch(context.Background(), batch)
		for _, result := range results {
			outcomes = append(outcomes, cmp.Or(result, err))
		}
	}
	return outcomes
}

// addressRequest returns an RTM_NEWADDR or RTM_DELADDR request.
func addressRequest(kind, flags, index int, a *netlink.Addr) *nl.NetlinkRequest {
	family := nl.GetIPFamily(a.IP)
	head := nl.NewIfAddrmsg(family)
	bits, _ := a.Mask.Size()
	head.Index = uint32(index)
	head.Prefixlen = uint8(bits)
	head.Scope = uint8(a.Scope)

	ip := []byte(a.IP.To4())
	if family == unix.AF_INET6 {
		ip = a.IP.To16()
	}

	r := nl.NewNetlinkRequest(kind, flags)
	r.AddData(head)
	r.AddData(nl.NewRtAttr(unix.IFA_LOCAL, ip))
	r.AddData(nl.NewRtAttr(unix.IFA_ADDRESS, ip))

	if kind == unix.RTM_NEWADDR {
		r.AddData(nl.NewRtAttr(ifaProto, []byte{protocolMark}))
	}
	if a.Label != "" && kind == unix.RTM_NEWADDR {
		r.AddData(nl.NewRtAttr(unix.IFA_LABEL, nl.ZeroTerminated(a.Label)))
	}
	if a.Flags != 0 {
		r.AddData(nl.NewRtAttr(unix.IFA_FLAGS, nl.Uint32Attr(uint32(a.Flags))))
	}
	if a.ValidLft > 0 || a.PreferedLft > 0 {
		var times nl.IfaCacheInfo
		times.Valid, times.Prefered = uint32(a.ValidLft), uint32(a.PreferedLft) //nolint:misspell // the kernel's spelling
		r.AddData(nl.NewRtAttr(unix.IFA_CACHEINFO, times.Serialize()))
	}
	return r
}
