package maintenance

import "testing"

func TestAUDPDrainEndsWithItsPackets(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		packetsLater       uint64
		canMove            bool
		idle, warns, fails bool
	}{
		"finished queries":     {canMove: true, idle: true},
		"they cannot be moved": {idle: true, warns: true},
		"a sender is moved":    {packetsLater: 1, canMove: true},
		"a sender cannot be":   {packetsLater: 1, fails: true},
	} {
		responses := map[string]string{"192.0.2.21:80": `{"status":{"connections_left":4,"traffic":{"total":{"incoming_packets":9}}}}`}
		if tt.canMove {
			responses["move-flows"] = ""
		}

		d := Drain{Servers: []Server{serverOn(t, responses)}}
		if d.Poll(t.Context()) || d.Left() != "4 UDP flows" {
			t.Errorf("%s: the first poll has found %s: %v", name, d.Left(), d.Failures)
		}

		d.usages[0].lastPacket = d.usages[0].lastPacket.Add(-quietTime)
		d.usages[0].Traffic.Total.IncomingPackets -= tt.packetsLater
		idle := d.Poll(t.Context())

		if quiet, err := d.MoveFlows(t.Context()); idle != tt.idle || (quiet != nil) != tt.warns || (err != nil) != tt.fails {
			t.Errorf("%s: idle is %t, the warning %v, and the error %v", name, idle, quiet, err)
		}
	}
}
