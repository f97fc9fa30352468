package vrrp

import (
	"fmt"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEveryVIPPassesASwitchThatDropsExcessARP(t *testing.T) {
	t.Parallel()
	call, address := regexp.MustCompile(`announce .*`), regexp.MustCompile(`[\d.]+`)

	// The switch passes the first announcements of each second. The ninth repetition is in the 14th second.
	for _, c := range []struct{ instances, vipsEach, passes, seconds int }{
		{1, 50, 6, 12}, {2, 25, 6, 14}, {10, 5, 6, 14}, {50, 1, 6, 14}, {1, 250, 25, 17},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newKernel()
			a := reconcilerOn(k)
			go a.Run(t.Context())

			began := time.Now()
			for i := range c.instances {
				var addresses []string
				for j := range c.vipsEach {
					addresses = append(addresses, fmt.Sprintf("10.0.%d.%d/32", i*7%c.instances, j))
				}
				instance := newFakeClient(addresses...)
				instance.wish.garp = spec.DefaultGARP()
				a.add(instance)
				instance.change(activate)
				a.wake()
				time.Sleep(time.Millisecond)
			}

			passed, sent := map[string]bool{}, map[string]int{}
			for second := range 40 {
				time.Sleep(time.Until(began.Add(time.Duration(second)*time.Second + 900*time.Millisecond)))
				for i, vip := range address.FindAllString(fmt.Sprint(call.FindAllString(k.calls(), -1)), -1) {
					sent[vip]++
					if i < c.passes && second < c.seconds {
						passed[vip] = true
					}
				}
			}

			if len(passed) != c.instances*c.vipsEach {
				t.Errorf("%+v: only %d VIPs have passed", c, len(passed))
			}
			for vip, times := range sent {
				if times != 1+defaultRounds {
					t.Errorf("%+v: %s was announced %d times", c, vip, times)
				}
			}
		})
	}
}
