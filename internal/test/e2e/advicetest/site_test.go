package advicetest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

const vip = "192.0.2.100"

// site is a pair of directors and a client. The client's address is 198.51.100.1, behind the default gateway, which is host c.
type site struct {
	*fixture.Site
	t         *testing.T
	hosts     map[string]*lab.Host
	directors map[string]*director.Director

	// The layout sets the rest.
	protocol protocol
	// instanceFields are the layout's JSON fields of the VRRP instance.
	instanceFields string
	proxies        map[string]*proxy
	stopDatabase   map[string]func()
	inside         *lab.Network
}

func newSite(t *testing.T, layout func(*site)) *site {
	s := &site{Site: fixture.MustSite(t, fixture.Config{Readers: true}, 2), t: t}
	d1, d2 := s.Directors[0], s.Directors[1]
	s.directors = map[string]*director.Director{"d1": d1, "d2": d2}
	s.hosts = map[string]*lab.Host{"c": s.Client, "d1": d1.Host, "d2": d2.Host}

	must(t, s.Client.SetSysctl("net.ipv4.conf.all.arp_announce", "2"))
	must(t, s.Client.IP(t.Context(), "address add 198.51.100.1/32 dev lo\nroute add "+vip+" dev eth0 src 198.51.100.1"))
	s.run("d1 d2", "ip route add default via 192.0.2.1")

	s.MustStart(t)
	s.put("d1", "partners", fmt.Sprintf(`{"d2":%q}`, d2.Endpoint))
	s.put("d2", "partners", fmt.Sprintf(`{"d1":%q}`, d1.Endpoint))

	layout(s)
	s.putInstance("d1", "")
	s.putInstance("d2", "")
	s.awaitHolder("d1")
	if s.protocol.network == "tcp" {
		// A fault before d2 has ever reached the VIP would be another incident.
		s.awaitAPI("d1", "vrrp-instances/front", `"witnessed"`)
	}
	s.awaitWell()
	return s
}

// run runs a command, which has no quotes, on each of some hosts.
func (s *site) run(hosts, command string) {
	s.t.Helper()
	for name := range strings.FieldsSeq(hosts) {
		_, err := s.hosts[name].Output(s.t.Context(), strings.Fields(command)...)
		must(s.t, err)
	}
}

func (s *site) put(directors, path, body string) {
	s.t.Helper()
	for name := range strings.FieldsSeq(directors) {
		s.directors[name].MustCall(s.t, http.MethodPut, "/v1/"+path, body)
	}
}

// putInstance writes the VRRP instance with more JSON fields, each preceded by a comma.
func (s *site) putInstance(directors, more string) {
	s.t.Helper()
	priorities := map[string]int{"d1": 150, "d2": 100}
	for name := range strings.FieldsSeq(directors) {
		s.put(name, "vrrp-instances/front", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"virtual_addresses":["%s/24"]%s%s}`, priorities[name], vip, s.instanceFields, more))
	}
}

func (s *site) addHost(name string, number byte) *lab.Host {
	host, err := s.AddHost(name, number)
	must(s.t, err)
	s.hosts[name] = host
	return host
}

func (s *site) failOver() {
	s.directors["d1"].MustCall(s.t, http.MethodPost, "/v1/vrrp-instances/front/failover", "")
	s.awaitHolder("d2")
}

// await is lab.Await at a pace that suits attempts that start processes.
func (s *site) await(attempt func() error) {
	s.t.Helper()
	must(s.t, lab.Await(s.t.Context(), func() error {
		err := attempt()
		if err != nil {
			time.Sleep(time.Second)
		}
		return err
	}))
}

// awaitAPI waits until a director's response contains a text.
func (s *site) awaitAPI(name, path, text string) {
	s.t.Helper()
	s.await(func() error {
		if response := s.directors[name].MustCall(s.t, http.MethodGet, "/v1/"+path, ""); !strings.Contains(response, text) {
			return fmt.Errorf("%s lacks %s in %s", name, text, response)
		}
		return nil
	})
}

func (s *site) awaitHolder(name string) {
	s.t.Helper()
	s.awaitAPI(name, "vrrp-instances/front", `"state":"active"`)
}

func (s *site) awaitWell() {
	s.t.Helper()
	s.await(func() error {
		got, said := s.experience(), s.status("d1")
		if got != served || !said.isWell() {
			return fmt.Errorf("the pair is not well: the client is %s, and status says:\n%s", got, said.text)
		}
		return nil
	})
}
