package system

import (
	"context"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

func TestAHostThatAcceptsAConnectionIsReachedWithoutAResponse(t *testing.T) {
	t.Parallel()
	for _, accepts := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			conn, unread := net.Pipe()
			defer func() { _ = unread.Close() }()

			dial := func(context.Context, string, string) (net.Conn, error) {
				if !accepts {
					return nil, os.ErrDeadlineExceeded
				}
				return conn, nil
			}
			partner, err := client.New(client.Config{Endpoint: "https://192.0.2.12:8443", Dial: dial})
			if err != nil {
				t.Fatal(err)
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			reached := reachesHost(ctx, func(ctx context.Context) error {
				_, err := partner.Election(ctx, false)
				return err
			})
			if reached != accepts {
				t.Errorf("accepts connections: %t, reached: %t", accepts, reached)
			}
		})
	}
}
