//go:build stock

package servicetest

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// stockSite is a pair with a router that speaks BGP, a client on each side of it, and a third real server.
type stockSite struct {
	*pair
	near, far *lab.Host
	// stranger is not an allowed client of the web service.
	stranger *lab.Host
	bird     *lab.BIRD
}

var (
	webService   = netip.AddrPortFrom(virtualAddress, tutorialPort)
	natService   = netip.AddrPortFrom(virtualAddress, 81)
	ipv6Service  = netip.MustParseAddrPort("[2001:db8::100]:82")
	rangeService = netip.AddrPortFrom(ipv6Service.Addr(), 30005)
)

func (s *stockSite) addHosts(t *testing.T, network *lab.Network) {
	t.Helper()
	outside, address := lab.Start(t), netip.MustParseAddr
	router := network.Host(t, "router", "192.0.2.3/24", "2001:db8::3/64")
	server := network.Host(t, "rs3", "192.0.2.23/24", "2001:db8::23/64")
	s.near = network.Host(t, "near", "192.0.2.4/24", "2001:db8::4/64")
	s.stranger = router
	s.far = outside.Host(t, "far", "203.0.113.9/24", "2001:db8:1::9/64")
	must(t,
		router.PlugInto(outside, "eth1", lab.Prefixes(t, []string{"203.0.113.1/24", "2001:db8:1::1/64"})...),
		router.SetSysctl("net.ipv4.ip_forward", "1"), router.SetSysctl("net.ipv6.conf.all.forwarding", "1"),
		s.far.AddDefaultRoute(address("203.0.113.1")), s.far.AddDefaultRoute(address("2001:db8:1::1")),
		server.AddDefaultRoute(virtualAddress), server.AddDefaultRoute(address("2001:db8::3")), server.RealServerDR(ipv6Service.Addr()),
		server.SetSysctl("net.ipv4.conf.all.accept_redirects", "0"), server.SetSysctl("net.ipv4.conf.eth0.accept_redirects", "0"))
	traffic.ServeWeb(t, server, natService.Port())
	traffic.ServeWeb(t, server, ipv6Service.Port())
	traffic.ServeWeb(t, server, rangeService.Port())
	var err error
	s.bird, err = router.StartBIRD(t.Context(), `
		router id 192.0.2.3;
		protocol device { }
		protocol bfd { interface "*" { interval 1s; multiplier 10; }; }
		template bgp director { local as 65000; passive; bfd on; error wait time 1,2; ipv4 { import all; export none; }; }
		protocol bgp from director { neighbor 192.0.2.11 as 65001; }
		protocol bgp from director { neighbor 192.0.2.12 as 65001; }`)
	must(t, err)
}

// onBoth runs a Bash script on each director concurrently, and returns their outputs.
func (s *stockSite) onBoth(t *testing.T, onD1, onD2 string) (outputs [2]string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var both errgroup.Group
	for i, script := range []string{onD1, onD2} {
		both.Go(func() (err error) {
			outputs[i], err = s.running[i].Output(ctx, "bash", "-ec", script)
			return err
		})
	}
	must(t, both.Wait())
	return outputs
}

// putBoth stores an object on both directors, with the token that is on d1.
func (s *stockSite) putBoth(t *testing.T, objects ...[2]string) {
	t.Helper()
	token := strings.TrimSpace(shell(t, s.d1, "cat /etc/lvs-agent/token"))
	script := func(address string) (lines string) {
		for _, o := range objects {
			lines += fmt.Sprintf("curl -fsS --cacert /etc/lvs-agent/ca.pem --oauth2-bearer '%s' -X PUT --data '%s' https://%s:8443/v1/%s\n",
				token, o[1], address, strings.NewReplacer("[", `%5B`, "]", `%5D`).Replace(o[0]))
		}
		return lines
	}
	s.onBoth(t, script("192.0.2.11"), script("192.0.2.12"))
}

func (s *stockSite) addRoutes(t *testing.T) {
	t.Helper()
	const routes = "ip route replace default via 192.0.2.3; ip -6 route replace default via 2001:db8::3 dev eth0"
	s.onBoth(t, routes, routes)
}

func (s *stockSite) reboot(t *testing.T) {
	t.Helper()
	var both errgroup.Group
	for _, m := range s.running {
		both.Go(func() error { return errors.Join(m.Reboot(t.Context()), m.WaitBooted(t.Context())) })
	}
	must(t, both.Wait())
	s.addRoutes(t)
}

var (
	firewallFinding = regexp.MustCompile(`(?m)^(\S.*)\n    .*(the firewall \(|firewall drops them before)`)
	printedCommand  = regexp.MustCompile(`(?m)^       (\S.*\n)`)
)

// wantFindings checks the objects about whose firewall doctor reports something, and returns what it prints.
func (s *stockSite) wantFindings(t *testing.T, onD1, onD2 []string) (printed [2]string) {
	t.Helper()
	const doctor = "lvs-agent doctor || [ $? = 1 ]"
	printed = s.onBoth(t, doctor, doctor)
	for i, want := range [][]string{onD1, onD2} {
		t.Logf("doctor on %s:\n%s", s.running[i].Name(), printed[i])
		var got []string
		for _, finding := range firewallFinding.FindAllStringSubmatch(printed[i], -1) {
			if !strings.Contains(finding[0], "director d") { // the verdict quotes either director
				got = append(got, finding[1])
			}
		}
		got = slices.Compact(slices.Sorted(slices.Values(got)))
		if !slices.Equal(got, slices.Sorted(slices.Values(want))) || strings.Contains(printed[i], "not checked: firewall") {
			t.Fatalf("doctor on %s reports the firewall for %q, want %q", s.running[i].Name(), got, want)
		}
	}
	return printed
}

// wantDropped waits until each agent, which is not root, reports that its firewall drops exactly these services.
func (s *stockSite) wantDropped(t *testing.T, services ...[]string) {
	t.Helper()
	for i, want := range services {
		lab.Poll(t, time.Second, fmt.Sprintf("the status of %s blames the firewall for %q", s.running[i].Name(), want), func() bool {
			var status spec.Status
			must(t, json.Unmarshal([]byte(shell(t, s.running[i], "curl -fsS --unix-socket /var/lib/lvs-agent/api.sock http://localhost/v1/status")), &status))
			maps.DeleteFunc(status.VirtualServers, func(_ string, v spec.VirtualServerStatus) bool {
				return !strings.HasPrefix(v.NotForwarded, "the firewall")
			})
			return slices.Equal(slices.Sorted(maps.Keys(status.VirtualServers)), want)
		})
	}
}

// runPrinted runs the commands that doctor has printed for the firewall.
func (s *stockSite) runPrinted(t *testing.T, printed [2]string) {
	t.Helper()
	var scripts [2]string
	for i, text := range printed {
		for finding := range strings.SplitSeq(text, "\n\n") {
			if about := firewallFinding.FindString(finding); about == "" || strings.Contains(about, "director d") {
				continue // the commands of other findings may be for other hosts
			}
			for _, line := range printedCommand.FindAllStringSubmatch(finding+"\n", -1) {
				scripts[i] += line[1]
			}
		}
	}
	s.onBoth(t, scripts[0], scripts[1])
}

func (s *stockSite) responds(t *testing.T, client *lab.Host, service netip.AddrPort) bool {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	_, err := traffic.Ask(ctx, client, service, 1)
	return err == nil
}

// alone runs check while the other director is cut off.
func (s *stockSite) alone(t *testing.T, m *machine.Machine, check func()) {
	t.Helper()
	other := s.running[1-slices.Index(s.running, m)]
	must(t, other.Cut("eth0"))
	check()
	must(t, other.Restore("eth0"))
}

// wantServed checks that each director serves the services and sees connections close, and that only one stays active.
func (s *stockSite) wantServed(t *testing.T, client *lab.Host, services ...netip.AddrPort) {
	t.Helper()
	for _, m := range s.running {
		s.alone(t, m, func() {
			for _, service := range services {
				s.wantServedBy(t, m, client, service)
			}
		})
	}
	s.wantOneHolder(t)
}

func (s *stockSite) wantOneHolder(t *testing.T) {
	t.Helper()
	lab.Poll(t, time.Second, "one director is active", func() bool { return len(s.holders(t)) == 1 })
}

func (s *stockSite) wantServedBy(t *testing.T, m *machine.Machine, client *lab.Host, service netip.AddrPort) {
	t.Helper()
	lab.Poll(t, time.Second, fmt.Sprintf("%s serves %s", m.Name(), service), func() bool { return s.responds(t, client, service) })
	conn, err := client.DialContext(t.Context(), "tcp", service.String())
	must(t, err)
	entry := fmt.Sprintf(" %04X [0-9A-Fa-f:]+ %04X .* (FIN_WAIT|TIME_WAIT|CLOSE) ", netip.MustParseAddrPort(conn.LocalAddr().String()).Port(), service.Port())
	must(t, conn.Close())
	lab.Poll(t, time.Second, fmt.Sprintf("%s sees a connection to %s close", m.Name(), service), func() bool {
		_, err := m.Output(t.Context(), "grep", "-E", entry, "/proc/net/ip_vs_conn")
		return err == nil
	})
}

func (s *stockSite) wantBFD(t *testing.T) {
	t.Helper()
	lab.Poll(t, time.Second, "both directors have BGP and BFD", func() bool {
		sessions, err := s.bird.Run(t.Context(), "show bfd sessions")
		protocols, errBGP := s.bird.Run(t.Context(), "show protocols")
		must(t, err, errBGP)
		return strings.Count(sessions, " Up ") == 2 && strings.Count(protocols, "Established") == 2
	})
}
