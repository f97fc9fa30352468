// Package backend is a real server for the model-based test. It speaks the protocol of every kind of health check, and
// rejects the requests that a mistyped check would send.
package backend

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"strings"

	"github.com/emersion/go-smtp"
	"github.com/miekg/dns"
)

// Domain is the name of the server in HTTP and DNS.
const Domain = "web.test"

// Host is where a server listens.
type Host interface {
	Name() string
	Listen(ctx context.Context, network, address string) (net.Listener, error)
}

// Start serves TCP on the host until ctx is canceled:
//
//	80, 8080, 8081  HTTP and gRPC
//	443             both over TLS
//	25, 465         SMTP with STARTTLS, and over TLS
//	53              DNS
//	5432, 3306      PostgreSQL and MySQL, with optional TLS
//	6379, 6380      Redis, and Redis over TLS
//
// Only servers of the same role respond to the HTTP path "/"+role.
func Start(ctx context.Context, h Host, role string, certificate tls.Certificate) error {
	secure := &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequestClientCert}
	quiet := log.New(io.Discard, "", 0)
	web := &http.Server{Handler: webHandler(h.Name(), role), TLSConfig: secure.Clone(), ErrorLog: quiet, Protocols: &http.Protocols{}}
	web.TLSConfig.NextProtos = []string{"h2", "http/1.1"}
	web.Protocols.SetHTTP1(true)
	web.Protocols.SetHTTP2(true)
	web.Protocols.SetUnencryptedHTTP2(true)
	mail := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return mailSession{}, nil }))
	mail.Domain, mail.TLSConfig, mail.ErrorLog = Domain, secure, quiet

	database := Database{TLS: secure}
	for port, serve := range map[int]func(net.Listener) error{
		80: web.Serve, 8080: web.Serve, 8081: web.Serve, 25: mail.Serve,
		443: func(l net.Listener) error { return web.ServeTLS(l, "", "") },
		465: func(l net.Listener) error { return mail.Serve(tls.NewListener(l, secure)) },
		53:  func(l net.Listener) error { return dns.ActivateAndServe(l, nil, dns.HandlerFunc(resolve)) },

		5432: serveEach(database.ServePostgreSQL), 3306: serveEach(database.ServeMySQL), 6379: serveEach(database.ServeRedis),
		6380: func(l net.Listener) error { return serveEach(database.ServeRedis)(tls.NewListener(l, secure)) },
	} {
		listener, err := h.Listen(ctx, "tcp4", fmt.Sprintf(":%d", port))
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = listener.Close() })
		go func() { _ = serve(listener) }()
	}
	return nil
}

// UDP has the function that responds to a datagram, by port.
var UDP = map[uint16]func([]byte) []byte{
	7: func(request []byte) []byte { return request },
	53: func(request []byte) (response []byte) {
		if query := new(dns.Msg); query.Unpack(request) == nil && len(query.Question) > 0 {
			response, _ = Resolve(query).Pack() // an empty response fails the check
		}
		return response
	},
}

func resolve(w dns.ResponseWriter, query *dns.Msg) {
	_ = w.WriteMsg(Resolve(query)) // the sender may be unreachable
}

// Resolve responds to a DNS query for Domain or for a pool.
func Resolve(query *dns.Msg) *dns.Msg {
	response := new(dns.Msg).SetReply(query)
	if q := query.Question[0]; strings.HasSuffix(q.Name, poolDomain) {
		response.Answer = poolRecords(q)
	} else if !strings.HasSuffix(q.Name, Domain+".") {
		response.Rcode = dns.RcodeNameError
	} else if q.Qtype == dns.TypeA {
		header := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}
		response.Answer = []dns.RR{&dns.A{Hdr: header, A: net.IPv4(192, 0, 2, 100)}}
	}
	return response
}

// mailSession accepts a greeting and no mail.
type mailSession struct{}

func (mailSession) Reset()                               {}
func (mailSession) Logout() error                        { return nil }
func (mailSession) Mail(string, *smtp.MailOptions) error { return smtp.ErrAuthRequired }
func (mailSession) Rcpt(string, *smtp.RcptOptions) error { return smtp.ErrAuthRequired }
func (mailSession) Data(io.Reader) error                 { return smtp.ErrAuthRequired }
