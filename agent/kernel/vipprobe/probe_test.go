package vipprobe

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDelayedSYNIsToldFromALostOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responses := make(chan response, 1)
		if respondsAgain(responses) {
			t.Error("a single response counts as two")
		}

		// A distant server responds at the pace of the SYNs.
		time.AfterFunc(spec.HandshakeTimeout/attempts, func() { responses <- response{} })
		if !respondsAgain(responses) {
			t.Error("the response to the repeated SYN is missed")
		}
	})
}
