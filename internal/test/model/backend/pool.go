package backend

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// A pool's name lists its port and its hosts in 192.0.2.0/24, such as p80-21-22. Any name of that form resolves in poolDomain.
const poolDomain = ".pool.test."

func parsePool(name string) (port uint16, hosts []byte) {
	label, _, _ := strings.Cut(strings.TrimPrefix(name, "p"), ".")
	for i, field := range strings.Split(label, "-") {
		if n, _ := strconv.Atoi(field); i == 0 {
			port = uint16(n)
		} else {
			hosts = append(hosts, byte(n))
		}
	}
	return port, hosts
}

// poolRecords returns the A or SRV records of a pool. The target of an SRV record is a pool of one host.
func poolRecords(q dns.Question) (records []dns.RR) {
	port, hosts := parsePool(q.Name)
	for _, host := range hosts {
		switch header := (dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: dns.ClassINET}); q.Qtype {
		case dns.TypeA:
			records = append(records, &dns.A{Hdr: header, A: net.IPv4(192, 0, 2, host)})
		case dns.TypeSRV:
			records = append(records, &dns.SRV{Hdr: header, Port: port, Target: fmt.Sprintf("p0-%d.target%s", host, poolDomain)})
		}
	}
	return records
}

// PoolFile returns the discovery file of a pool.
func PoolFile(name string) []byte {
	var targets []string
	port, hosts := parsePool(name)
	for _, host := range hosts {
		targets = append(targets, fmt.Sprintf(`"192.0.2.%d:%d"`, host, port))
	}
	return []byte(`[{"targets": [` + strings.Join(targets, ", ") + `]}]`)
}
