package kerneltest

import (
	"errors"
	"runtime"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// The kernel treats root in an unprivileged container like this thread without capabilities.
func TestForbiddenTableIsUnusableButNotMissing(t *testing.T) {
	_, kernel := newDirector(t)
	read(t, kernel) // entering the namespace needs a capability, too

	var errDrop, errInfo, errSettings error
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		var none [2]unix.CapUserData
		errDrop = unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		_, errInfo = kernel.Info(t.Context())
		_, errSettings = kernel.Settings(t.Context())
	})
	thread.Wait()
	if errDrop != nil {
		t.Fatal(errDrop)
	}

	for _, err := range []error{errInfo, errSettings} {
		if !ipvs.Unusable(err) || errors.Is(err, ipvs.ErrUnavailable) || !strings.Contains(err.Error(), "unprivileged container") {
			t.Errorf("the error is %v", err)
		}
	}
}
