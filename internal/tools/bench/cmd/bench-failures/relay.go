package main

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"time"
)

// relayAPI forwards connections to a director's API and delays the responses, until the listener is closed. Unlike
// netem, it works on every kernel.
func relayAPI(ctx context.Context, listener net.Listener, n *node, delay time.Duration) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}

		api, err := n.Host.DialContext(ctx, "tcp", strings.TrimPrefix(n.Endpoint, "https://"))
		if err != nil {
			_ = client.Close()
			continue
		}
		go copyDelayed(api, client, 0)
		go copyDelayed(client, api, delay)
	}
}

// copyDelayed writes each chunk a fixed time after it was read, and closes the destination after the last one.
func copyDelayed(to io.WriteCloser, from io.Reader, delay time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, 256)

	go func() {
		defer close(chunks)

		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{slices.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()

	for c := range chunks {
		time.Sleep(time.Until(c.due))
		_, _ = to.Write(c.data) // the other direction notices a closed connection
	}
	_ = to.Close()
}
