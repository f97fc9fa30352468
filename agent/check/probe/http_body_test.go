package probe

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func TestHTTPDigestAndUnexpectedMatch(t *testing.T) {
	t.Parallel()
	const (
		md5OfUp    = "67839e1bba5029447aa47d2e4b280b37"
		sha256OfUp = "6dcab36746762397d531bb3d0e00c31b7aea21ab3371c1149e3ca1ba20417b61"
		md5OfLong  = "a0cd29468265395703837cf81fe6b3a0"
		md5OfEmpty = "d41d8cd98f00b204e9800998ecf8427e"
		tooLong    = "the response is longer than 1024 KiB: check a path with a shorter response"
		chunked    = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	)
	plain := func(body string) func(net.Conn) { return probetest.Raw("HTTP/1.0 200 OK\r\n\r\n" + body) }
	long := strings.Repeat("b", 3<<20)
	for name, tt := range map[string]struct {
		server     func(net.Conn)
		digest     spec.Digest
		unexpected string
		want       string
	}{
		"MD5":                        {plain("up\n"), md5OfUp, "", "passed"},
		"uppercase":                  {plain("up\n"), spec.Digest(strings.ToUpper(md5OfUp)), "", "passed"},
		"SHA-256":                    {plain("up\n"), sha256OfUp, "", "passed"},
		"another body":               {plain(""), md5OfUp, "", "body digest " + md5OfEmpty + ", want " + md5OfUp},
		"chunked":                    {probetest.Raw(chunked + "1\r\nu\r\n2\r\np\n\r\n0\r\n\r\n"), md5OfUp, "", "passed"},
		"truncated":                  {probetest.Raw(chunked + "3\r\nup\n\r\n"), md5OfUp, "", "the connection was closed in the middle of the response"},
		"long":                       {plain(long), md5OfLong, "", "passed"},
		"long and chunked":           {probetest.Raw(fmt.Sprintf("%s%x\r\n%s\r\n0\r\n\r\n", chunked, len(long), long)), md5OfLong, "", "passed"},
		"no match":                   {plain("up\n"), "", "down|error", "passed"},
		"match":                      {plain("db: error\n"), "", "down|error", `the response matches the unexpected "down|error"`},
		"match at the limit":         {plain(long[:maxBody-4] + "down"), "", "down", `the response matches the unexpected "down"`},
		"match beyond the limit":     {plain(long + "down"), "", "down", tooLong},
		"digest and match":           {plain("up\n"), md5OfUp, "up", `the response matches the unexpected "up"`},
		"long digest with a pattern": {plain(long), md5OfLong, "down", tooLong},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check := httpCheck(func(v *spec.HTTPCheck) { v.ExpectedDigest, v.UnexpectedMatch = tt.digest, tt.unexpected })
			if got := probeServer(t, longTimeout, ServerCheck{Server: key(serve(t, tt.server)), HTTP: check}); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
	t.Run("endless", func(t *testing.T) {
		t.Parallel()
		server := key(serve(t, endless("HTTP/1.0 200 OK\r\n\r\n", long)))
		check := httpCheck(func(v *spec.HTTPCheck) { v.ExpectedDigest = md5OfUp })
		if got := probeServer(t, 100*time.Millisecond, ServerCheck{Server: server, HTTP: check}); got != "no response within 100ms" {
			t.Error(got)
		}
	})
}
