package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxHold bounds a hold, because the client that should end it may be gone.
	maxHold = time.Hour
	// slowWrite is how long an instance stays held for a change that has not reached the disk.
	slowWrite = 250 * time.Millisecond
)

// instancePut is the input of a PUT of a VRRP instance.
type instancePut struct {
	NamePath
	PutOptions
	VIPOptions
	Hold string `query:"hold" doc:"a duration of at most 1h: the instance stays backup for that long, or until the next PUT without hold. This prevents a split brain if the change makes the backup drop the active director's adverts. 409 if the instance is active here"`
}

func (in instancePut) request() (request, []byte) {
	r, body := in.PutOptions.request()
	r.hold = in.Hold
	r.sharedVIPs = in.shared
	return r, body
}

// beginHold holds the instance if the request specifies a hold.
func (a *api) beginHold(key string, r request) error {
	if r.hold == "" {
		return nil
	}

	atMost, err := time.ParseDuration(r.hold)
	if err != nil || atMost <= 0 || atMost > maxHold {
		return newProblem(http.StatusBadRequest,
			fmt.Sprintf("hold: %q is not a duration of at most %s: write 30s", r.hold, spec.Duration(maxHold)), nil)
	}
	if r.dryRun {
		return nil
	}

	err = a.config.Routers.Hold(key, atMost)
	if conflict, ok := errors.AsType[*Conflict](err); ok {
		return newProblem(http.StatusConflict, conflict.Reason, nil)
	}
	return a.errorBeforeStore(err, fmt.Sprintf("hold %s %q", spec.KindVRRPInstance, key))
}

// suspendHoldIfSlow lifts the hold of a write while that waits for a slow disk. The instance runs its previous form until the
// write is stored, so it can hear the active director, and has to take over if that one fails. The caller calls the result
// when the transaction has ended, and before the change is applied.
func (a *api) suspendHoldIfSlow(key string, r request) (resume func()) {
	suspended := make(chan struct{})
	timer := time.AfterFunc(slowWrite, func() {
		defer close(suspended)
		a.config.Routers.EndHold(key)
	})

	return func() {
		if timer.Stop() {
			return
		}

		<-suspended
		// An instance that has taken over meanwhile cannot be held. It keeps serving, and the client changes the others next.
		_ = a.beginHold(key, r)
	}
}

// endHold releases the hold of an instance.
func (a *api) endHold(kind spec.Kind, key string) {
	if kind == spec.KindVRRPInstance {
		a.config.Routers.EndHold(key)
	}
}
