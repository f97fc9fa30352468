package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureGrowth checks servers by TCP and HTTP, some of which refuse connections, and measures what the checks leave behind.
func measureGrowth(ctx context.Context, s settings, r *bench.Report) (err error) {
	stop, err := startServer(ctx)
	if err != nil {
		return err
	}
	defer stop()
	tcp, http := everySecond(), everySecond()
	page := spec.DefaultHTTPCheck()
	tcp.TCP, http.HTTP = &spec.TCPCheck{}, &page
	d := desired(s.servers, portTCP, tcp)
	d.VirtualServers["pages"] = spec.VirtualServer{HealthCheck: &http}
	d.VirtualServers["dead"] = spec.VirtualServer{HealthCheck: &tcp}
	for i := range s.servers / 10 {
		for service, port := range map[string]uint16{"pages": portHTTP, "dead": portClosed} {
			d.RealServers.Put(spec.ServerKey{VirtualServer: service,
				Address: netip.AddrPortFrom(serverAddress(i), port)}, spec.DefaultRealServer())
		}
	}
	c, end, err := startChecker(ctx, d, func(...string) {})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	if err := awaitFirstResults(ctx, c, d); err != nil {
		return err
	}
	before, heapBefore := stateOf(c), heap()
	if err := pause(ctx, s.duration); err != nil {
		return err
	}
	after, heapAfter := stateOf(c), heap()
	more := func(what string, unit bench.Unit, than, bound float64) {
		r.Add("  more "+what+" than before", unit, bench.Bound{Below: bound}, bench.Ours(max(0, than)))
	}
	r.Add(fmt.Sprintf("checks in %s", s.duration), bench.Number, bench.Bound{},
		bench.Ours(float64(after.metrics.Rounds-before.metrics.Rounds)))
	more("goroutines", bench.Number, float64(after.goroutines-before.goroutines), 20)
	more("descriptors", bench.Number, float64(after.descriptors-before.descriptors), 20)
	more("heap in use", bench.Bytes, heapAfter-heapBefore, 2e6)
	more("memory", bench.Bytes, float64(after.resident-before.resident), 5e6)
	return nil
}

// heap returns how much of the heap is in use, in bytes.
func heap() float64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}
