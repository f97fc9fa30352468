package check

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

// maxDatagram is the greatest size of an answer in bytes. The rest is ignored.
const maxDatagram = 8 << 10

// dnsProbe succeeds if the answer has the expected code and records.
type dnsProbe struct {
	dial  dialFunc
	check spec.DNSCheck
}

// Probe implements probe.
func (p dnsProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	conn, err := p.dial(ctx, string(p.check.Protocol), probeAddress(server, p.check.Address, p.check.Port).String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // the exchange is complete
	defer endWithContext(ctx, conn)()
	question := new(dns.Msg).SetQuestion(dns.Fqdn(p.check.Name), dns.StringToType[p.check.Type])
	answer, err := ask(conn, question)
	if notDNS, ok := errors.AsType[*dns.Error](err); ok {
		return fmt.Errorf("the response is not DNS: %s", oneLine(strings.TrimPrefix(notDNS.Error(), "dns: ")))
	}
	if err != nil {
		return networkReason(ctx, err)
	}
	if got := answer.Rcode; got != dns.StringToRcode[p.check.ExpectedRcode] {
		return fmt.Errorf("response code %s, want %s", rcode(got), p.check.ExpectedRcode)
	}
	return p.records(answer)
}

// ask sends a question and reads its answer. It ignores answers to other questions, which may be late or forged.
func ask(conn net.Conn, question *dns.Msg) (*dns.Msg, error) {
	exchange := dns.Conn{Conn: conn, UDPSize: maxDatagram}
	if err := exchange.WriteMsg(question); err != nil {
		return nil, err
	}
	for {
		answer, err := exchange.ReadMsg()
		if err != nil {
			return nil, err
		}
		if answer.Response && answer.Id == question.Id {
			return answer, nil
		}
	}
}

// records reports an expected record that is missing in the answer.
func (p dnsProbe) records(answer *dns.Msg) error {
	for _, data := range p.check.ExpectedAnswers {
		want, err := spec.ParseDNSAnswer(p.check.Type, data)
		if err != nil {
			return err
		}
		switch {
		case hasRecord(answer.Answer, want):
		case answer.Truncated:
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
