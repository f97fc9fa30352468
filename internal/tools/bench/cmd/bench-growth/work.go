package main

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// perService is how many real servers a virtual server has.
const perService = 10

// address returns the n-th address of a network.
func address(network byte, n int) netip.Addr {
	return netip.AddrFrom4([4]byte{network, byte(n >> 16), byte(n >> 8), byte(n)})
}

func createServices(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, n int) error {
	return createServicesOf(ctx, d, n, perService)
}

// createServicesOf creates n virtual servers, each with a group of real servers of the given size.
func createServicesOf(ctx context.Context, d *client.Client, n, servers int) error {
	for i := range n {
		name := fmt.Sprintf("web-%d", i)
		v := spec.DefaultVirtualServer()
		v.Address, v.Port, v.ForwardingMethod = address(10, i), 80, spec.DirectRouting
		if _, err := d.VirtualServers().Put(ctx, name, v, client.PutOptions{}); err != nil {
			return err
		}
		group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
		for k := range servers {
			group.Servers[netip.AddrPortFrom(address(11, i*servers+k), 80).String()] = spec.DefaultRealServer()
		}
		if _, err := d.RealServerGroups().Put(ctx, name, group, client.PutOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// createServers makes n real servers, in virtual servers of perService.
func createServers(ctx context.Context, d *client.Client, a *bench.MemoryAgent, n int) error {
	return createServices(ctx, d, a, n/perService)
}

func createService(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, _ int) error {
	v := spec.DefaultVirtualServer()
	v.Address, v.Port, v.ForwardingMethod = address(10, 1), 80, spec.DirectRouting
	_, err := d.VirtualServers().Put(ctx, "web", v, client.PutOptions{})
	return err
}

func putServers(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, n int) error {
	for i := range n {
		key := spec.ServerKey{VirtualServer: "web", Address: netip.AddrPortFrom(address(11, i), 80)}
		if _, err := d.RealServers().Put(ctx, key.String(), spec.DefaultRealServer(), client.PutOptions{}); err != nil {
			return err
		}
	}
	return nil
}

func instanceName(i int) string { return fmt.Sprintf("vi-%d", i) }

func createInstances(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, n int) error {
	for i := range n {
		v := spec.DefaultVRRPInstance()
		v.Interface, v.VirtualRouterID, v.Priority = fmt.Sprintf("eth%d", i/255), 1+i%255, 100
		v.VirtualAddresses = []netip.Prefix{netip.PrefixFrom(address(10, i), 32)}
		if _, err := d.VRRPInstances().Put(ctx, instanceName(i), v, client.PutOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// createGroups makes 10 virtual servers with a group of n real servers each.
func createGroups(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, n int) error {
	return createServicesOf(ctx, d, 10, n)
}

func deleteInstances(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, n int) error {
	for i := range n {
		if err := d.VRRPInstances().Delete(ctx, instanceName(i), client.DeleteOptions{}); err != nil {
			return err
		}
	}
	return nil
}

func getStatus(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, _ int) error {
	for range 10 {
		if _, err := d.Status(ctx); err != nil {
			return err
		}
	}
	return nil
}

func getSnapshot(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, _ int) error {
	for range 10 {
		if _, err := d.Snapshot(ctx); err != nil {
			return err
		}
	}
	return nil
}

func wait(ctx context.Context, _ *client.Client, _ *bench.MemoryAgent, _ int) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(20 * time.Second):
		return nil
	}
}

func getServer(ctx context.Context, d *client.Client, _ *bench.MemoryAgent, _ int) error {
	key := spec.ServerKey{VirtualServer: "web-0", Address: netip.AddrPortFrom(address(11, 0), 80)}
	for range 100 {
		if _, err := d.RealServers().Get(ctx, key.String()); err != nil {
			return err
		}
	}
	return nil
}

func scrape(ctx context.Context, _ *client.Client, a *bench.MemoryAgent, _ int) (err error) {
	_, err = bench.Scrape(ctx, a.Socket)
	return err
}
