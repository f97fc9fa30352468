package ipvssettings

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

const (
	expire     = "net.ipv4.vs.expire_nodest_conn"
	backupOnly = "net.ipv4.vs.backup_only"
)

func TestFollowers_SysctlsThatTheyNeed(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		configured         string // "" is no settings at all
		followers          Followers
		expire, backupOnly int
	}{
		"none":                            {`{}`, NoFollowers, 0, 1},
		"on standby":                      {"", FollowersWait, 1, 1},
		"in the table":                    {"", FollowersServe, 1, 1},
		"on standby, with sync":           {syncing, FollowersWait, 0, 1},
		"in the table, with sync":         {syncing, FollowersServe, 0, 0},
		"in the table, sync follows, too": {following, FollowersServe, 0, 0},
		"some wait, with sync":            {following, FollowersDiffer, 1, 0},
		"they said otherwise":             {`{"sysctls":{"expire_nodest_conn":false}}`, FollowersWait, 0, 1},
		// Both daemons run, so the kernel would balance nothing. If the backup daemon runs only on backup directors, the
		// setting is assumed to be intentional.
		"none, but both daemons":      {syncing, NoFollowers, 0, 0},
		"none, and sync that follows": {following, NoFollowers, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, drift.Repair)
			if err := b.machine.SetSysctl(backupOnly, 1); err != nil { // as for keepalived
				t.Fatal(err)
			}
			before := b.machine.String()
			b.Followers = func() Followers { return tt.followers }
			if tt.configured == "" {
				b.remove()
			} else {
				b.put(tt.configured)
			}
			b.wantSysctl(expire, tt.expire, name)
			b.wantSysctl(backupOnly, tt.backupOnly, name)
			if got := b.drift(); len(got) > 0 {
				t.Errorf("drift: %v", got)
			}
			if err := b.Release(t.Context()); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(before, b.machine.String()); diff != "" {
				t.Errorf("after the release (-want +got):\n%s", diff)
			}
		})
	}
}

func TestFollowers_SysctlsFollowTheVRRPStateAndAreNotDrift(t *testing.T) {
	t.Parallel()
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			t.Parallel()
			b := newBench(t, policy)
			followers := FollowersWait
			b.Followers = func() Followers { return followers }
			b.put(syncing)
			b.wantSysctl(backupOnly, 1, "on standby")
			followers = FollowersServe
			b.resync()
			b.wantSysctl(backupOnly, 0, "after a takeover")
			followers = FollowersDiffer
			b.resync()
			b.wantSysctl(expire, 1, "while some wait")
			followers = NoFollowers
			b.remove()
			b.wantSysctl(expire, 0, "without followers")
			if len(b.events) > 0 {
				t.Errorf("events: %q", b.events)
			}
			if left, err := b.ledger.Entries(); len(left) != 0 || err != nil {
				t.Errorf("the record still has %v, %v", left, err)
			}
		})
	}
}

func TestFollowers_KernelWithoutTheSysctlIsNotAFailure(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.machine.Remove(backupOnly)
	b.Followers = func() Followers { return FollowersDiffer }
	b.put(syncing)
	b.wantSysctl(expire, 1, "all the same")
}

// Addresses wait for the sysctls at a takeover, and not for the daemons.
func TestSyncFollowers_LeavesTheDaemonsToTheNextPass(t *testing.T) {
	t.Parallel()
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			t.Parallel()
			b := newBench(t, policy)
			followers := FollowersWait
			b.Followers = func() Followers { return followers }
			b.roles.set(RoleInactive)
			b.put(following)
			followers = FollowersServe
			b.roles.set(RoleActive)
			b.wantDid("at once", nil, func() { b.SyncFollowers(t.Context()) })
			b.wantSysctl(backupOnly, 0, "at once")
			b.wantDid("later", []string{asMaster, "--stop-daemon backup"}, b.resync)
			if len(b.events) > 0 {
				t.Errorf("events: %q", b.events)
			}
		})
	}
}
