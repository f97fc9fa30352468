package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxDatagram is the maximum size of a response in bytes. The rest is ignored.
const maxDatagram = 8 << 10

// dnsProbe succeeds if the response has the expected code and records.
type dnsProbe struct {
	dial  dialFunc
	check spec.DNSCheck
}

// Probe implements kind.
func (p dnsProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	conn, err := p.dial(ctx, string(p.check.Protocol), probeAddress(server, p.check.Address, p.check.Port).String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // the exchange is complete
	defer endWithContext(ctx, conn)()

	response, err := queryDNS(conn, dnsQuestion(&p.check))
	if notDNS, ok := errors.AsType[*dns.Error](err); ok {
		return fmt.Errorf("the response is not DNS: %s", oneLine(strings.TrimPrefix(notDNS.Error(), "dns: ")))
	}
	if err != nil {
		return networkReason(ctx, err)
	}

	if got := response.Rcode; got != dns.StringToRcode[p.check.ExpectedRcode] {
		notesOf(ctx).errorResponse.Store(true)
		return fmt.Errorf("response code %s, want %s", rcode(got), p.check.ExpectedRcode)
	}
	return p.records(response)
}

// queryDNS sends a query and reads its response. It ignores responses to other queries, which may be late or forged.
func queryDNS(conn net.Conn, question *dns.Msg) (*dns.Msg, error) {
	exchange := dns.Conn{Conn: conn, UDPSize: maxDatagram}
	if err := exchange.WriteMsg(question); err != nil {
		return nil, err
	}

	for {
		response, err := exchange.ReadMsg()
		if err != nil {
			return nil, err
		}
		if response.Response && response.Id == question.Id {
			return response, nil
		}
	}
}

// records reports an expected record that is missing from the response.
func (p dnsProbe) records(response *dns.Msg) error {
	for _, data := range p.check.ExpectedAnswers {
		want, err := spec.ParseDNSAnswer(p.check.Type, data)
		if err != nil {
			return err
		}

		switch {
		case hasRecord(response.Answer, want):
		case response.Truncated:
			return errors.New("the response does not fit in a datagram: query over tcp")
		default:
			return fmt.Errorf("the response does not contain the expected %s", oneLine(data))
		}
	}
	return nil
}

// hasRecord compares only the data of the records, because the name may be an alias.
func hasRecord(records []dns.RR, want dns.RR) bool {
	for _, record := range records {
		want.Header().Name = record.Header().Name
		if dns.IsDuplicate(record, want) {
			return true
		}
	}
	return false
}

func rcode(code int) string {
	if name, ok := dns.RcodeToString[code]; ok {
		return name
	}
	return fmt.Sprint(code)
}
