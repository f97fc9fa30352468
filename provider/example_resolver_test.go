package provider

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// replaceConsul points the example guides/discovery at a resolver that lists one server.
func (w workspace) replaceConsul(t *testing.T) {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() { _ = dns.ActivateAndServe(listener, nil, dns.HandlerFunc(listOneServer)) }()

	text, err := os.ReadFile(filepath.Join(w.dir, "group.tf"))
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "group.tf", strings.Replace(string(text), "127.0.0.1:8600", listener.Addr().String(), 1))
}

func listOneServer(w dns.ResponseWriter, query *dns.Msg) {
	const host = "rs1.node.consul."
	address := &dns.A{Hdr: dns.RR_Header{Name: host, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(192, 0, 2, 21)}

	response := new(dns.Msg).SetReply(query)
	switch q := query.Question[0]; q.Qtype {
	case dns.TypeSRV:
		header := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeSRV, Class: dns.ClassINET}
		response.Answer = []dns.RR{&dns.SRV{Hdr: header, Weight: 1, Port: 80, Target: host}}
		response.Extra = []dns.RR{address}
	case dns.TypeA:
		response.Answer = []dns.RR{address}
	}
	_ = w.WriteMsg(response) // the agent repeats its query
}
