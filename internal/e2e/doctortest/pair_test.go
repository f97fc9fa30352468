package doctortest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/traffic"
)

// pair is a healthy site: two directors with a virtual router for IPv4 and one for IPv6, and two real servers that they
// reach by direct routing and through each kind of tunnel. d1 is active.
type pair struct {
	client, rs1, rs2 *lab.Host
	d1, d2           *director.Director
	dir              string
}

const directorOptions = `resync_interval = "1s"`

func newPair(t *testing.T) *pair {
	t.Helper()
	network := lab.Start(t)
	host := func(name string, number int) *lab.Host {
		return network.Host(t, name, fmt.Sprintf("192.0.2.%d/24", number), fmt.Sprintf("2001:db8::%d/64", number))
	}
	p := &pair{client: host("c", 1), rs1: host("rs1", 21), rs2: host("rs2", 22), dir: t.TempDir()}
	for number, rs := range map[int]*lab.Host{21: p.rs1, 22: p.rs2} {
		p.serve(t, rs, number)
	}
	ca, err := lab.NewCA(p.dir)
	if err != nil {
		t.Fatal(err)
	}
	// A disk of its own, that can be filled.
	disk := filepath.Join(p.dir, "d1/state")
	run(t, nil, "mkdir", "-p", disk)
	run(t, nil, "mount", "-t", "tmpfs", "-o", "size=16m,mode=0700", "tmpfs", disk)
	t.Cleanup(func() { run(t, nil, "umount", disk) })
	agent := director.Agent{Binary: lab.Program("lvs-agent"), Dir: p.dir, CA: ca, Token: "secret", Options: directorOptions}
	for number, d := range map[int]**director.Director{11: &p.d1, 12: &p.d2} {
		h := host(fmt.Sprintf("d%d", number-10), number)
		for _, setting := range []string{"all.send_redirects", "eth0.send_redirects"} {
			if err := h.SetSysctl("net.ipv4.conf."+setting, "0"); err != nil {
				t.Fatal(err)
			}
		}
		*d = agent.Director(t, h, fmt.Sprintf("192.0.2.%d", number))
	}
	for _, d := range []*director.Director{p.d1, p.d2} {
		d.MustStart(t)
		p.configure(t, d)
	}
	p.settle(t)
	return p
}

// settle waits until d1 alone is active and all servers are up.
func (p *pair) settle(t *testing.T) {
	t.Helper()
	lab.Eventually(t, "d1 alone is active, and all servers are up", func() bool {
		one, two := status(t, p.d1), status(t, p.d2)
		return strings.Count(one, `"state":"active"`) == 2 && strings.Count(two, `"state":"backup"`) == 2 &&
			strings.Count(one, `"healthy":true`) == 12 && strings.Count(two, `"healthy":true`) == 12
	})
}

// serve makes a host a real server of all services: by direct routing of the addresses .100 and ::100, and through tunnels
// of .101 and ::101.
func (p *pair) serve(t *testing.T, rs *lab.Host, number int) {
	t.Helper()
	for _, vip := range []string{"192.0.2.100", "2001:db8::100"} {
		if err := rs.RealServerDR(netip.MustParseAddr(vip)); err != nil {
			t.Fatal(err)
		}
	}
	shell(t, rs, fmt.Sprintf(`
		ip link add tunnel4 type ipip local 192.0.2.%[1]d
		ip link add tunnel6 type ip6tnl mode any local 2001:db8::%[1]d
		ip address add 192.0.2.101/32 dev tunnel4
		ip address add 2001:db8::101/128 dev tunnel6 nodad
		ip link set tunnel4 up
		ip link set tunnel6 up
		ip link add gre4 type gre local 192.0.2.%[1]d csum
		ip link set gre4 up
		modprobe fou
		ip fou add port 6080 gue
		sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.tunnel4.rp_filter=0 net.ipv4.conf.gre4.rp_filter=0`, number))
	p.announceSegmentSize(t, rs, 1400)
	for _, port := range []uint16{80, 81, 82} {
		traffic.ServeWeb(t, rs, port)
	}
}

// announceSegmentSize sets the maximum segment size that a host tells others of.
func (p *pair) announceSegmentSize(t *testing.T, h *lab.Host, size int) {
	t.Helper()
	shell(t, h, fmt.Sprintf(`
		ip route replace 192.0.2.0/24 dev eth0 advmss %[1]d
		ip -6 route replace 2001:db8::/64 dev eth0 proto kernel metric 256 advmss %[1]d`, size))
}

// The instances of both directors. The priority is to be filled in.
const (
	instance4 = `{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"200ms","virtual_addresses":["192.0.2.100/24","192.0.2.101/24"]}`
	instance6 = `{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"200ms","virtual_addresses":["fe80::33/64","2001:db8::100/64","2001:db8::101/64"]}`
)

func (p *pair) configure(t *testing.T, d *director.Director) {
	t.Helper()
	for name, text := range map[string]string{"web4": instance4, "web6": instance6} {
		put(t, d, "vrrp-instances/"+name, fmt.Sprintf(text, p.priority(d)))
	}
	for name, v := range map[string]struct{ text, servers string }{
		"dr4":     {`"address":"192.0.2.100","port":80,"forwarding_method":"dr"`, "192.0.2.%d:80"},
		"dr6":     {`"address":"2001:db8::100","port":80,"forwarding_method":"dr"`, "[2001:db8::%d]:80"},
		"tunnel4": {`"address":"192.0.2.101","port":80,"forwarding_method":"tunnel"`, "192.0.2.%d:80"},
		"tunnel6": {`"address":"2001:db8::101","port":80,"forwarding_method":"tunnel"`, "[2001:db8::%d]:80"},
		"vgre":    {`"address":"192.0.2.101","port":81,"forwarding_method":"tunnel","tunnel":{"type":"gre","checksum":"checksum"}`, "192.0.2.%d:81"},
		"vgue":    {`"address":"192.0.2.101","port":82,"forwarding_method":"tunnel","tunnel":{"type":"gue","port":6080}`, "192.0.2.%d:82"},
	} {
		put(t, d, "virtual-servers/"+name, fmt.Sprintf(`{%s,"health_check":{"interval":"1s","timeout":"900ms","tcp":{}}}`, v.text))
		for _, number := range []int{21, 22} {
			put(t, d, "virtual-servers/"+name+"/real-servers/"+fmt.Sprintf(v.servers, number), `{}`)
		}
	}
}

func (p *pair) priority(d *director.Director) int {
	if d == p.d1 {
		return 150
	}
	return 100
}

// examine runs lvs-agent doctor on a director.
func (p *pair) examine(t *testing.T, d *director.Director, arguments ...string) doctor.Report {
	t.Helper()
	argv := append([]string{lab.Program("lvs-agent"), "doctor", "--json", "--config", p.file(d, "agent.hcl")}, arguments...)
	text, err := d.Host.Output(t.Context(), argv...)
	var r doctor.Report
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatalf("doctor said %q, %v", text, err)
	}
	exit, failed := errors.AsType[*exec.ExitError](err)
	if failed != (len(r.Findings) > 0) || failed && exit.ExitCode() != 1 {
		t.Errorf("%d findings, and doctor ended with %v", len(r.Findings), err)
	}
	return r
}

// file returns a file of a director's agent.
func (p *pair) file(d *director.Director, name string) string {
	return filepath.Join(p.dir, d.Host.Name(), name)
}

func put(t *testing.T, d *director.Director, path, body string) {
	t.Helper()
	d.MustCall(t, http.MethodPut, "/v1/"+path, body)
}

func status(t *testing.T, d *director.Director) string {
	t.Helper()
	return d.MustCall(t, http.MethodGet, "/v1/status", "")
}

// becomesActive waits until a director is active in an instance.
func becomesActive(t *testing.T, d *director.Director, instance string) {
	t.Helper()
	lab.Eventually(t, d.Host.Name()+" is active in "+instance, func() bool {
		return strings.Contains(d.MustCall(t, http.MethodGet, "/v1/vrrp-instances/"+instance, ""), `"state":"active"`)
	})
}

// shell runs a script on a host. It ends with the first command that fails.
func shell(t *testing.T, h *lab.Host, script string) { t.Helper(); run(t, h, "sh", "-ec", script) }

// run runs a command on a host, or on the machine of all hosts where that is nil.
func run(t *testing.T, h *lab.Host, argv ...string) {
	t.Helper()
	command := exec.Command
	if h != nil {
		command = func(name string, arguments ...string) *exec.Cmd {
			return h.Command(context.WithoutCancel(t.Context()), append([]string{name}, arguments...)...)
		}
	}
	if output, err := command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(argv, " "), err, output)
	}
}

func write(t *testing.T, file string, content []byte) {
	t.Helper()
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
}
