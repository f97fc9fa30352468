package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// measureLearning reboots d2 while d1 serves more and more connections.
func measureLearning(ctx context.Context, s settings, r *bench.Report) error {
	return withSite(ctx, installAgent(s, multicastSync), func(at *site) error {
		if err := at.reboot(ctx, at.Directors[1]); err != nil {
			return err
		}
		empty, err := anonymousMemory(ctx, at.Directors[1])
		reported := 0
		for _, n := range []int{10_000, 100_000} {
			if err != nil {
				break
			}
			if err = at.reportConnections(ctx, reported, n); err == nil {
				reported, err = n, at.learn(ctx, n, empty, r)
			}
		}
		return err
	})
}

// reportConnections sends sync messages for some established connections, as a third director would.
func (s *site) reportConnections(ctx context.Context, from, to int) (err error) {
	const perMessage, pause = 40, 10 * time.Millisecond
	if err := s.Client.IP(ctx, "route replace 224.0.0.0/4 dev eth0"); err != nil {
		return err
	}
	group, err := s.Client.DialContext(ctx, "udp", "224.0.0.81:8848")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, group.Close()) }()
	for n := from; n < to && err == nil; time.Sleep(pause) {
		m := []byte{0, 0, 0, 0, perMessage, 1, 0, 0}
		for range perMessage {
			// An established TCP connection by dr from 10.x.y.z:49152 to port 7, with 900 s left.
			m = append(m, 0, unix.IPPROTO_TCP, 0, 36, 0, 0, 0, 3, 0, 1, 0xc0, 0, 0, 7, 0, 7, 0, 0, 0, 0, 0, 0, 0x03, 0x84)
			m = append(m, 10, byte(n>>16), byte(n>>8), byte(n), 192, 0, 2, 100, 192, 0, 2, 21)
			n++
		}
		binary.BigEndian.PutUint16(m[2:], uint16(len(m)))
		_, err = group.Write(m)
	}
	return err
}

var learnedLine = regexp.MustCompile(`learned the connections of another director.* took=(\S+)`)

// learn reboots d2 and reports what it takes to get n connections back.
func (s *site) learn(ctx context.Context, n int, empty float64, r *bench.Report) (err error) {
	d2 := s.Directors[1]
	gap, stop, err := s.watchAdverts()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	if err := s.reboot(ctx, d2); err != nil {
		return err
	}
	var match []string
	for deadline := time.Now().Add(vms.WaitTimeout); match == nil; time.Sleep(3 * time.Second) {
		journal, err := vms.Shell(ctx, d2, "journalctl --boot --unit=lvs-agent --output=cat")
		if match = learnedLine.FindStringSubmatch(journal); err != nil || time.Now().After(deadline) {
			return errors.Join(fmt.Errorf("d2 has not learned the connections:\n%s", journal), err)
		}
	}
	took, parsing := time.ParseDuration(match[1])
	memory, measuring := anonymousMemory(ctx, d2)
	known, counting := number(ctx, d2, "ipvsadm -Ln -t 192.0.2.100:7 | awk '/Route/ { n += $5 } END { print n }'")
	scenario := bench.Number.Format(float64(n)) + " connections"
	r.Add(scenario+": time to learn them", bench.Seconds, bench.Bound{}, bench.Ours(took.Seconds()))
	r.Add("  connections in the kernel afterward", bench.Number, bench.Bound{AtLeast: float64(n)}, bench.Ours(known))
	r.Add("  additional memory of the agent", bench.Bytes, bench.Bound{}, bench.Ours(memory-empty))
	r.Add("  longest gap between the active director's 1 s adverts", bench.Seconds, bench.Bound{Below: 1.5}, bench.Ours(gap().Seconds()))
	return errors.Join(parsing, measuring, counting)
}

// watchAdverts measures the longest time between two IPv4 adverts.
func (s *site) watchAdverts() (longest func() time.Duration, stop func() error, err error) {
	const protocolAt, vrrp = 14 + 9, 112
	var last time.Time
	var gap atomic.Int64
	stop, err = traffic.Capture(s.Client, unix.ETH_P_IP, func(at time.Time, frame []byte) {
		if len(frame) <= protocolAt || frame[protocolAt] != vrrp {
			return
		}
		if !last.IsZero() {
			gap.Store(max(gap.Load(), int64(at.Sub(last))))
		}
		last = at
	})
	return func() time.Duration { return time.Duration(gap.Load()) }, stop, err
}

func anonymousMemory(ctx context.Context, m *machine.Machine) (bytes float64, err error) {
	return number(ctx, m, "awk '/^RssAnon/ { print $2 * 1024 }' /proc/$(systemctl show --property=MainPID --value lvs-agent)/status")
}

func number(ctx context.Context, m *machine.Machine, script string) (float64, error) {
	output, err := vms.Shell(ctx, m, script)
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(strings.TrimSpace(output), 64)
}
