package lab

import (
	"fmt"
	"net"
	"net/http"
	"time"
)

// proxy is an HTTP proxy on loopback whose connections are made in a guest.
type proxy struct {
	*http.Server
	url string
}

// startProxy starts a proxy whose connections come from a host of the guest's network.
func startProxy(open func() (net.Conn, error), host int) (*proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start a proxy into the guest: %w", err)
	}
	p := &proxy{url: "http://" + listener.Addr().String(), Server: &http.Server{ReadHeaderTimeout: time.Minute}}
	p.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hijacker, ok := w.(http.Hijacker)
		if r.Method != http.MethodConnect || !ok {
			http.Error(w, "this proxy is for https", http.StatusMethodNotAllowed)
			return
		}
		inside, err := open()
		if err == nil {
			_, err = fmt.Fprintln(inside, host, r.Host)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		client, _, err := hijacker.Hijack()
		if err != nil {
			_ = inside.Close()
			return
		}
		_, _ = client.Write([]byte("HTTP/1.1 200 OK\r\n\r\n"))
		relay(client, inside)
	})
	go func() { _ = p.Serve(listener) }()
	return p, nil
}
