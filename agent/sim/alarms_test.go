package sim

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// recovery is enough for a director to return, and to take its VIPs back.
const recovery = 25 * time.Second

// operation is something that an operator, or a failure, does to a pair whose d1 holds the VIP.
type operation func(ctx context.Context, d1, d2 *director) error

func reboot(ctx context.Context, d *director, stop func() error) error {
	if err := stop(); err != nil {
		return err
	}
	time.Sleep(5 * time.Second)

	defer time.Sleep(recovery)
	return d.Boot(ctx)
}

func rollingReboot(ctx context.Context, d1, d2 *director) error {
	return errors.Join(reboot(ctx, d1, d1.ShutDown), reboot(ctx, d2, d2.ShutDown))
}

func drill(ctx context.Context, d1, _ *director) error {
	for _, method := range []string{http.MethodPost, http.MethodDelete} {
		status, body, err := d1.Call(ctx, model.Admin, method, "/v1/vrrp-instances/web/failover", "", nil)
		if err != nil || status >= http.StatusBadRequest {
			return errors.Join(err, fmt.Errorf("%s: status %d: %s", method, status, body))
		}
		time.Sleep(recovery / 2)
	}
	return nil
}

func powerLoss(ctx context.Context, d1, _ *director) error { return reboot(ctx, d1, d1.Crash) }

func proxyCrash(_ context.Context, d1, _ *director) error {
	defer time.Sleep(recovery)
	time.AfterFunc(recovery/2, func() { _ = d1.SetFault(edit.ProxyDies, false) }) // it never fails
	return d1.SetFault(edit.ProxyDies, true)
}

// withoutSuccessor makes an operation on d1 a lasting outage.
func withoutSuccessor(fault edit.FaultKind, work operation) operation {
	return func(ctx context.Context, d1, d2 *director) error {
		return errors.Join(d2.SetFault(fault, true), work(ctx, d1, d2))
	}
}

const balancers, proxies = "pair/group/1: virtual_server.scheduler=rr", "proxy/group/1: vrrp_instance.drain_timeout=10s,witnessed"

// onSite runs a test after the edits of a sequence.
func onSite(t *testing.T, sequence string, test func(context.Context, *world) error) {
	t.Helper()
	job := model.Job{Sequence: parse(t, sequence)}

	var err error
	synctest.Test(t, func(t *testing.T) {
		err = inWorld(t.Context(), 1, job.Sequence.Layout, memoryDisk(), io.Discard, func(ctx context.Context, w *world) error {
			if _, err := job.Run(ctx, w, io.Discard, io.Discard); err != nil {
				return err
			}
			return test(ctx, w)
		})
	})
	if err != nil {
		t.Error(err)
	}
}

func TestOnlyFailuresRaiseAlarms(t *testing.T) {
	for name, c := range map[string]struct {
		site string
		work operation
		// outage means that /servedz has to fail, and unplanned that a move counts toward LVSRoleFlaps.
		outage, unplanned bool
		// gap is how long clients really fail before the VIP has moved. Only a probe in that time can notice it.
		gap time.Duration
	}{
		"balancers reboot":       {site: balancers, work: rollingReboot},
		"balancers have a drill": {site: balancers, work: drill},
		"proxies reboot":         {site: proxies, work: rollingReboot},
		"proxies have a drill":   {site: proxies, work: drill},

		"a balancer loses power":                {site: balancers, work: powerLoss, unplanned: true},
		"a proxy crashes":                       {site: proxies, work: proxyCrash, unplanned: true, gap: 5 * time.Second},
		"the last working balancer loses power": {site: balancers, work: withoutSuccessor(edit.CutOff, powerLoss), outage: true, unplanned: true},
		"the last working balancer reboots":     {site: balancers, work: withoutSuccessor(edit.CutOff, rollingReboot), outage: true},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, c.site, func(ctx context.Context, w *world) error {
				alarms, errWork := w.monitor(ctx, c.work, c.gap)
				moves, errCount := w.unplannedMoves(ctx)
				if (len(alarms) > 0) != c.outage || (moves > 0) != c.unplanned {
					return fmt.Errorf("/servedz has returned %q, and %d moves count as unplanned", alarms, moves)
				}
				return errors.Join(errWork, errCount)
			})
		})
	}
}

func TestStoppingHolderIsReadWhileItHandsOver(t *testing.T) {
	onSite(t, balancers, func(ctx context.Context, w *world) error {
		stopped := make(chan error)
		go func() { stopped <- w.director("d1").ShutDown() }()
		time.Sleep(time.Millisecond)

		report, err := read[spec.Serving](ctx, w.director("d2"), "/v1/serving")
		if troubles := overview.ProblemsOf(spec.Cluster{Serving: &report}).Verdict(nil); strings.Contains(troubles, "cannot be reached") {
			err = errors.New(troubles)
		}
		return errors.Join(err, <-stopped)
	})
}

func TestVIPThatOnlyTheBackupHasIsReportedAfterTheTimeOfAnApply(t *testing.T) {
	onSite(t, proxies, func(ctx context.Context, w *world) error {
		const path = "/v1/vrrp-instances/web"
		d2 := w.director("d2")
		instance, err := read[spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]](ctx, d2, path)
		if err != nil {
			return err
		}

		instance.Spec.ExcludedAddresses = []spec.ExcludedAddress{{Address: netip.MustParsePrefix("192.0.2.101/24")}}
		body, err := json.Marshal(instance.Spec)
		if err != nil {
			return err
		}
		time.Sleep(time.Minute)
		if status, text, err := d2.Call(ctx, model.Admin, http.MethodPut, path, string(body), http.Header{"Content-Type": {"application/json"}}); status != http.StatusOK {
			return errors.Join(err, errors.New(text))
		}

		for _, want := range []string{"ok\n", "unknown: differs\n"} {
			time.Sleep(20 * time.Second)
			if _, got, err := w.director("d1").Call(ctx, model.Admin, http.MethodGet, "/servedz", "", nil); got != want {
				return errors.Join(err, fmt.Errorf("/servedz has returned %q, want %q", got, want))
			}
		}
		return nil
	})
}

func read[T spec.Serving | spec.Status | spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]](ctx context.Context, d *director, path string) (result T, _ error) {
	_, body, err := d.Call(ctx, model.Admin, http.MethodGet, path, "", nil)
	err = errors.Join(err, json.Unmarshal([]byte(body), &result))
	return result, err
}

// monitor returns the failures that /servedz reports during an operation, on any director that responds. It starts after a delay.
func (w *world) monitor(ctx context.Context, work operation, delay time.Duration) (alarms []string, _ error) {
	// The holder has to hand these over.
	for port := range uint16(200) {
		if _, err := w.Connect(100+port, netip.MustParseAddrPort("192.0.2.100:80")); err != nil {
			return nil, err
		}
	}

	polling, stop := context.WithCancel(ctx)
	found := make([][]string, len(w.directors))
	var monitors sync.WaitGroup
	for i, d := range w.directors {
		monitors.Go(func() {
			goroutine.Sleep(polling, delay)
			for goroutine.Sleep(polling, 100*time.Millisecond) {
				request, cancel := context.WithTimeout(polling, 3*time.Second)
				status, body, err := d.Call(request, model.Admin, http.MethodGet, "/servedz", "", nil)
				cancel()

				if err == nil && status != http.StatusOK {
					found[i] = append(found[i], d.name+": "+strings.TrimSpace(body))
				}
			}
		})
	}

	err := work(ctx, w.directors[0], w.directors[1])
	stop()
	monitors.Wait()
	return slices.Compact(slices.Concat(found...)), err
}

// unplannedMoves returns the sum of the directors' counters, which is what LVSRoleFlaps reads.
func (w *world) unplannedMoves(ctx context.Context) (sum uint64, _ error) {
	for _, d := range w.directors {
		status, err := read[spec.Status](ctx, d, "/v1/status")
		if err != nil {
			return 0, err
		}
		sum += status.VRRPInstances["web"].UnplannedMoves
	}
	return sum, nil
}
