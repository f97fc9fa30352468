package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// plainServer is an HTTP server that only compares an ETag. It shows what Go, TLS and the clients cost by themselves.
type plainServer struct{ cert, key, listen string }

// startPlainServer runs the server in a process of its own.
func startPlainServer(ctx context.Context, h *lab.Host, s plainServer) (endpoint string, stop func() error, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", nil, err
	}
	cmd := h.Command(ctx, self, "-inside", plainServerCommand, "-cert", s.cert, "-key", s.key, "-listen", s.listen)
	cmd.Stderr = os.Stderr
	ready, err := cmd.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	stop = func() error {
		err := cmd.Cancel()
		_ = cmd.Wait() // it was killed
		return err
	}
	if _, err := bufio.NewReader(ready).ReadString('\n'); err != nil {
		return "", nil, errors.Join(errors.New("the server beside the agent did not start"), stop())
	}
	return "https://" + s.listen, stop, nil
}

// serve serves until the process is killed.
func (s plainServer) serve(ctx context.Context) error {
	certificate, err := tls.LoadX509KeyPair(s.cert, s.key)
	if err != nil {
		return err
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", s.listen)
	if err != nil {
		return err
	}
	const etag = `"plain"`
	server := &http.Server{
		ReadHeaderTimeout: time.Minute,
		TLSConfig:         &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{certificate}},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", etag)
			if r.Header.Get("If-None-Match") == etag {
				w.WriteHeader(http.StatusNotModified)
			}
		}),
	}
	fmt.Println("ready")
	return server.ServeTLS(l, "", "")
}
