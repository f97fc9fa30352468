package probe

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const repeatedPassword = "Xk29fjq8LmZ7wPd4"

func TestTruncatedPasswordFromRedisIsHidden(t *testing.T) {
	t.Parallel()
	for _, length := range []int{3, 8, len(repeatedPassword) - 1} {
		server := serve(t, func(conn net.Conn) {
			_, _ = bufio.NewReader(conn).ReadString('\n')
			fmt.Fprintf(conn, "-ERR unknown command 'AUTH', with args beginning with: '%s'\r\n", repeatedPassword[:length])
			_, _ = io.Copy(io.Discard, conn)
		})

		got := probeServer(t, time.Minute, ServerCheck{Server: key(server), Redis: &spec.DatabaseCheck{Password: repeatedPassword}})
		if !strings.Contains(got, "with args beginning with: '(secret)'") {
			t.Errorf("%d characters: %s", length, got)
		}
	}
}

func TestCredentialsInAnHTTPResponseAreHidden(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"status":"bad %s"}`, r.Header.Get("Authorization"))
	}))
	defer web.Close()
	check := st.Decode[spec.HTTPCheck](`"expected_json":{"/status":"up"}`)
	check.BasicAuth = &spec.BasicAuth{Username: "monitor", Password: repeatedPassword}

	got := probeServer(t, time.Minute, ServerCheck{Server: key(web.Listener.Addr().String()), HTTP: &check})
	if !strings.Contains(got, `"bad Basic (secret)"`) {
		t.Errorf("reason: %s", got)
	}
}
