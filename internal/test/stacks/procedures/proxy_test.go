package procedures

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/proxy"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// dropPackets is a command that takes a family, a hook and a match.
const dropPackets = "nft 'table %s drill { chain lost { type filter hook %s priority 0; %s drop; }; }'"

func TestProxyGuide(t *testing.T) {
	testmark.Full(t, "TestVIPLeavesCrashedHAProxy")
	t.Parallel()
	s := withExample(t, "proxy-pair", proxy.HAProxy())
	s.startService(t)
	s.perform(t, "d1", guide(t, "proxy", "Setup").commands(t)...)
	wantOutput(t, s.follow(t, "proxy", "A mistake in a check"), "No changes.")

	drill := guide(t, "proxy", "Drill")
	commands, blocks := drill.commands(t), drill.blocks(t, "")
	s.perform(t, "d2", commands[:2]...)
	s.perform(t, "d1", commands[2:]...)
	s.wantSettled(t)

	// The hosts have nft, but not the page's iptables.
	for _, n := range s.Directors {
		s.run(t, n.Name, fmt.Sprintf(dropPackets, "ip", "input", "ip protocol 112"))
	}
	s.perform(t, "d1", command{host: "d1", line: clusterStatus, shown: blocks[1:2]})
	for _, n := range s.Directors {
		s.run(t, n.Name, "nft delete table ip drill")
	}
	must(t, s.AwaitAllIsWell(t.Context()))

	router := s.run(t, "d1", "ip -brief neighbor show "+stacks.RouterAddress+" | grep -oE '(..:){5}..'")
	s.run(t, "d1", fmt.Sprintf(dropPackets, "netdev", "ingress device eth0", "ether saddr "+strings.TrimSpace(router)))
	s.perform(t, "d2", command{host: "d1", line: clusterStatus, shown: blocks[2:]})
}

func TestProxyThatNeverListenedOnTheVIP(t *testing.T) {
	testmark.Full(t, "TestWorstEndpointDecidesUnlessItWasNeverOpen")
	t.Parallel()
	s := withExample(t, "proxy-pair", proxy.HAProxy())
	s.startService(t)
	for _, n := range s.Directors {
		s.run(t, n.Name, "sed -i 's/bind :80/bind 127.0.0.1:80/' /etc/haproxy/haproxy.cfg; systemctl restart haproxy")
	}

	// The last command expects that all is well.
	setup := guide(t, "proxy", "Setup").commands(t)
	s.enter(t, setup[:len(setup)-1]...)
	s.awaitOutput(t, "d1", clusterStatus, "not served: proxy", "192.0.2.100:80 are refused")
}
