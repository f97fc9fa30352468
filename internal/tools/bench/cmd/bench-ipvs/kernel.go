package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"strconv"
	"strings"
	"time"

	moby "github.com/moby/ipvs"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// namespace is a network namespace with a table of its own. Each measurement has a new one, since deleted entries make
// additions slower: the kernel searches them, too.
type namespace string

func newNamespace(ctx context.Context, name string) (namespace, error) {
	n := namespace("lvs-bench-" + name)
	if err := command(ctx, "", "ip", "netns", "add", string(n)); err != nil {
		return n, err
	}
	return n, n.run(ctx, "", "ip", "link", "set", "lo", "up")
}

func (n namespace) path() string { return "/run/netns/" + string(n) }

func (n namespace) run(ctx context.Context, input string, argv ...string) error {
	return command(ctx, input, append([]string{"ip", "netns", "exec", string(n)}, argv...)...)
}

// remove removes the namespace, even if the context is canceled.
func (n namespace) remove(ctx context.Context) error {
	return command(context.WithoutCancel(ctx), "", "ip", "netns", "delete", string(n))
}

func command(ctx context.Context, input string, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(argv, " "), err, output)
	}
	return nil
}

// inNamespace calls do with a new namespace, and returns how long do took. Making the namespace does not count.
func inNamespace(ctx context.Context, name string,
	do func(namespace, *ipvs.Kernel) error,
) (took time.Duration, err error) {
	n, err := newNamespace(ctx, name)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, n.remove(ctx)) }()
	kernel := ipvs.NewKernel(ipvs.KernelConfig{Namespace: n.path()})
	defer func() { err = errors.Join(err, kernel.Close()) }()
	if _, err := kernel.Info(ctx); err != nil {
		return 0, err
	}
	start := time.Now()
	err = do(n, kernel)
	return time.Since(start), err
}

// services is a table of n services with servers each, by direct routing.
func services(n, servers int) ipvs.Table {
	t := make(ipvs.Table, n)
	for i := range n {
		address := netip.AddrPortFrom(netip.MustParseAddr("192.0.2.100"), uint16(i+1))
		service := ipvs.Service{Options: ipvs.Options{Scheduler: "wrr"},
			Destinations: map[netip.AddrPort]ipvs.Destination{}}
		for s := range servers {
			server := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 51, 100, byte(s + 1)}), address.Port())
			service.Destinations[server] = ipvs.Destination{Forwarding: ipvs.DirectRouting, Weight: 1}
		}
		t[ipvs.AddressKey(ipvs.TCP, address)] = service
	}
	return t
}

func apply(ctx context.Context, k *ipvs.Kernel, t ipvs.Table) error {
	_, err := k.Apply(ctx, ipvs.Diff(nil, t))
	return err
}

// measureTable writes tables of three sizes in three ways, and compares the agent's with the kernel's.
func measureTable(ctx context.Context, s settings, _ string, r *bench.Report) error {
	for _, n := range []int{max(1, s.services/100), max(1, s.services/10), s.services} {
		if err := measureTableOf(ctx, s, services(n, s.servers), r); err != nil {
			return err
		}
	}
	return nil
}

func measureTableOf(ctx context.Context, s settings, wanted ipvs.Table, r *bench.Report) error {
	first, compared := bench.Ours(), bench.Ours()
	restored, single := bench.Peer("ipvsadm -R"), bench.Peer("moby/ipvs")
	for range s.runs {
		took, err := restore(ctx, wanted)
		if err != nil {
			return err
		}
		restored.Values = append(restored.Values, took.Seconds())
		took, err = inNamespace(ctx, "moby", func(n namespace, _ *ipvs.Kernel) error { return applyOneByOne(n, wanted) })
		if err != nil {
			return err
		}
		single.Values = append(single.Values, took.Seconds())
		_, err = inNamespace(ctx, "ours", func(_ namespace, k *ipvs.Kernel) error {
			began := time.Now()
			if err := apply(ctx, k, wanted); err != nil {
				return err
			}
			first.Values = append(first.Values, time.Since(began).Seconds())
			for range 3 {
				began := time.Now()
				actual, _, err := k.Read(ctx)
				if err != nil {
					return err
				}
				if ops := ipvs.Diff(actual, wanted); len(ops) > 0 {
					return fmt.Errorf("%d differences after all was written, the first being %s", len(ops), ops[0])
				}
				compared.Values = append(compared.Values, time.Since(began).Seconds())
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	size := fmt.Sprintf("%d services of %d servers", len(wanted), s.servers)
	// A small table costs what starting ipvsadm does.
	r.Add(size+": full write", bench.Seconds, bench.Bound{Times: 0.10}, first, restored, single)
	r.Add("  resync without changes", bench.Seconds, bench.Bound{}, compared)
	return nil
}

// restore returns how long ipvsadm takes to write a table.
func restore(ctx context.Context, wanted ipvs.Table) (time.Duration, error) {
	return inNamespace(ctx, "ipvsadm", func(n namespace, _ *ipvs.Kernel) error {
		return n.run(ctx, wanted.String(), "ipvsadm", "-R")
	})
}

// applyOneByOne writes the table as callers of moby/ipvs do: with a request for each service and server.
func applyOneByOne(n namespace, t ipvs.Table) error {
	handle, err := moby.New(n.path())
	if err != nil {
		return err
	}
	defer handle.Close()
	for key, service := range t {
		of := &moby.Service{
			AddressFamily: uint16(key.Family()), Protocol: uint16(key.Protocol),
			Address: net.IP(key.Address.Addr().AsSlice()), Port: key.Address.Port(),
			SchedName: service.Scheduler, Netmask: 0xffffffff,
		}
		if err := handle.NewService(of); err != nil {
			return fmt.Errorf("add %s: %w", key, err)
		}
		for server, d := range service.Destinations {
			to := &moby.Destination{
				AddressFamily: uint16(key.Family()), Address: net.IP(server.Addr().AsSlice()), Port: server.Port(),
				Weight: int(d.Weight), ConnectionFlags: uint32(d.Forwarding),
			}
			if err := handle.NewDestination(of, to); err != nil {
				return fmt.Errorf("add %s: %w", server, err)
			}
		}
	}
	return nil
}

func measurePool(ctx context.Context, s settings, _ string, r *bench.Report) error {
	took, err := inNamespace(ctx, "pool", func(_ namespace, k *ipvs.Kernel) error {
		return apply(ctx, k, pool(s.pool))
	})
	if err != nil {
		return err
	}
	r.Add("one service of "+strconv.Itoa(s.pool)+" servers: full write", bench.Seconds, bench.Bound{Below: 3}, bench.Ours(took.Seconds()))
	return nil
}
