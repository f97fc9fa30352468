package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	advertInterval = 100 * time.Millisecond
	port           = 80
	// These sizes are in bytes. multicastLength is the kernel's default on Ethernet.
	headerSize, recordSize, multicastLength = 8, 36, 1472
)

var vip, server = netip.MustParseAddr("198.18.1.1"), netip.MustParseAddr("198.18.0.21")

// pair has a service with source NAT and connection sync. D1 has the VIP.
type pair struct {
	*fixture.Pair
	// derived makes the sync take the API instead of multicast.
	derived bool
	// direct replaces source NAT by direct routing, whose records cost the least.
	direct bool
	// maxLength is the size of the kernel's messages.
	maxLength int
}

func (p pair) start(ctx context.Context) error {
	const settleTime = 5 * time.Second
	if _, err := p.AddServer(ctx); err != nil {
		return err
	}
	return errors.Join(
		p.D1.Host.IP(ctx, "route add 224.0.0.0/4 dev eth0"),
		p.configure(ctx, p.D1, p.D2, 150),
		p.configure(ctx, p.D2, p.D1, 100),
		lab.Sleep(ctx, settleTime))
}

func (p pair) configure(ctx context.Context, d, partner *director.Director, priority int) error {
	if err := d.Start(ctx); err != nil {
		return err
	}
	if err := bench.IntroducePartner(ctx, d, partner); err != nil {
		return err
	}

	sync := `,"connection_sync":{"interface":"eth0"}`
	if p.derived {
		sync = ""
	}

	method := `"nat","source_nat":{}`
	if p.direct {
		method = `"dr"`
	}

	for _, put := range [][2]string{
		{"ipvs-settings", `{"sysctls":{"ip_forward":true}` + sync + `}`},
		{"virtual-servers/web", fmt.Sprintf(
			`{"address":"%s","port":%d,"scheduler":"rr","forwarding_method":%s,"health_check":{"tcp":{}},`+
				`"recommended":%t}`, vip, port, method, p.derived)},
		{fmt.Sprintf("virtual-servers/web/real-servers/%s:%d", server, port), `{"weight":1}`},
		{"vrrp-instances/web", fmt.Sprintf(
			`{"interface":"eth0","virtual_router_id":1,"priority":%d,"advertisement_interval":"%s","virtual_addresses":["%s/16"]}`,
			priority, advertInterval, vip)},
	} {
		status, response, err := d.Call(ctx, http.MethodPut, "/v1/"+put[0], put[1])
		if err != nil || status >= http.StatusMultipleChoices {
			return errors.Join(fmt.Errorf("PUT %s: %d %s", put[0], status, response), err)
		}
	}
	return nil
}

// countBehind returns how many directors report that sync is behind.
func (p pair) countBehind(ctx context.Context) (behind int, _ error) {
	for _, d := range p.Directors {
		code, status, err := d.Call(ctx, http.MethodGet, "/v1/status", "")
		if err != nil || code != http.StatusOK {
			return 0, errors.Join(fmt.Errorf("read the status of %s: %d", d.Host.Name(), code), err)
		}
		if strings.Contains(status, string(spec.WarningSyncBehind)) || strings.Contains(status, string(spec.WarningSyncImpaired)) {
			behind++
		}
	}
	return behind, nil
}

// flood reports connections from D1 until the context is done. next returns the number of the nth one, and may delay it.
func (p pair) flood(ctx context.Context, next func(n int) int) (connections int, err error) {
	var from *net.UDPAddr
	to, syncID := &net.UDPAddr{IP: net.IPv4(224, 0, 0, 81), Port: 8848}, byte(0)
	if p.derived {
		// The kernel sends multicast from this address on the loopback interface.
		master, _ := ipvs.LoopbackDaemons()
		from, to.Port, syncID = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}, int(master.Port), master.ID
	}

	var group *net.UDPConn
	err = p.D1.Host.Do(func() (err error) {
		group, err = net.DialUDP("udp4", from, to)
		return err
	})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, group.Close()) }()

	// The kernel's own messages do not loop back either.
	if err := ipv4.NewPacketConn(group).SetMulticastLoopback(false); err != nil {
		return 0, err
	}

	perMessage := byte((p.maxLength - headerSize) / recordSize)
	for m := []byte(nil); ctx.Err() == nil && err == nil; {
		m = append(m[:0], 0, syncID, 0, 0, perMessage, 1, 0, 0)
		for range perMessage {
			m = appendRecord(m, next(connections))
			connections++
		}

		binary.BigEndian.PutUint16(m[2:], uint16(len(m)))
		_, err = group.Write(m)
	}
	return connections, err
}

// appendRecord appends the sync record of the nth established connection.
func appendRecord(m []byte, n int) []byte {
	const flagsOfNAT, established, noMark, timeoutSeconds = 0, 1, 0, 900

	m = append(m, 0, unix.IPPROTO_TCP, 0, recordSize)
	m = binary.BigEndian.AppendUint32(m, flagsOfNAT)
	for _, field := range []uint16{established, 1024 + uint16(n>>24), port, port} {
		m = binary.BigEndian.AppendUint16(m, field)
	}
	m = binary.BigEndian.AppendUint32(m, noMark)
	m = binary.BigEndian.AppendUint32(m, timeoutSeconds)

	for _, address := range [][4]byte{{10, byte(n >> 16), byte(n >> 8), byte(n)}, vip.As4(), server.As4()} {
		m = append(m, address[:]...)
	}
	return m
}
