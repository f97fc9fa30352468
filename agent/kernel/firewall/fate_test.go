package firewall

import "testing"

func TestFateOfAPacketBehindALimit(t *testing.T) {
	for rule, want := range map[string]Fate{
		"--dport 22 -m limit --limit 3/min -j DROP":                          Passes,
		"-m limit --limit 3/min -j LOG":                                      Passes,
		"-m hashlimit --hashlimit-above 10/min -j DROP":                      MayDrop,
		"-m recent --update --seconds 30 --hitcount 6 -j REJECT":             MayDrop,
		"-m limit --limit 3/min -j RETURN":                                   MayDrop,
		"-j NFQUEUE":                                                         MayDrop,
		"-m connlimit --connlimit-above 9 -j REJECT --reject-with tcp-reset": MayReset,
		"-j REJECT --reject-with tcp-reset":                                  Drops,
	} {
		if got := legacy("-A INPUT -p tcp "+rule, "-A INPUT -j ACCEPT").Fate(syn(vip4, 80)); got != want {
			t.Errorf("%s: fate %d, want %d", rule, got, want)
		}
	}
}

func TestUpdateOfASetMayCarryALimit(t *testing.T) {
	tables, err := parseNftables([]byte(`{"nftables": [{"table": {"family": "ip", "name": "t"}},
		{"chain": {"family": "ip", "table": "t", "name": "c", "hook": "input"}},
		{"rule": {"family": "ip", "table": "t", "chain": "c", "expr": [{"set": {"op": "update", "set": "@s"}}, {"drop": null}]}}]}`), asListed)
	if got := newRuleset(tables).Fate(syn(vip4, 80)); err != nil || got != MayDrop {
		t.Errorf("fate %d and error %v, want that it may drop", got, err)
	}
}

// Otherwise the witness would doubt its failures on most hosts.
func TestStockFirewallsLeaveNoDoubtAboutAnOpenPort(t *testing.T) {
	for file, p := range map[string]Packet{
		"firewalld-2.3.json": syn(vip4, 22, from("192.0.2.12/32")),
		"ufw-0.36.rules":     syn(vip4, 8443, from("192.0.2.12/32")),
	} {
		if got := load(t, file).Fate(p); got != Passes {
			t.Errorf("%s: fate %d", file, got)
		}
	}
}
