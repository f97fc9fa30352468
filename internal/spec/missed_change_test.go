package spec

import (
	"strconv"
	"testing"
)

func TestMissedChangesOfOneServiceLeaveRoomForOthers(t *testing.T) {
	t.Parallel()
	d := Desired{Missed: map[string]MissedChange{}}
	for port := range MaxMissedChanges {
		m := MissedChange{Director: "d2", Kind: KindRealServer, Key: "shop/192.0.2.21:" + strconv.Itoa(port)}
		d.Missed[m.ID()] = m
	}
	for key, want := range map[string]bool{"shop/192.0.2.22:80": false, "shop/192.0.2.21:80": true, "bank/192.0.2.22:80": true} {
		if got := (MissedChanges{Remember: []MissedChange{{Director: "d2", Kind: KindRealServer, Key: key}}}).Fits(d); got != want {
			t.Errorf("%s fits: %t", key, got)
		}
	}
}
