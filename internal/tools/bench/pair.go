package bench

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// NewPair creates a client and two directors in 198.18.0.0/16, which is reserved for benchmarks (RFC 2544, appendix
// C.2.2). Their files go to a new directory below dir. The agent's path may be empty if another program is measured.
func NewPair(ctx context.Context, agent, dir string) (*fixture.Pair, error) {
	dir, err := os.MkdirTemp(dir, "pair-")
	if err != nil {
		return nil, err
	}
	return fixture.NewPair(ctx, fixture.Config{Binary: agent, Dir: dir, Readers: true, Subnet: netip.MustParsePrefix("198.18.0.0/16")})
}

// IntroducePartner lets a running agent read its partner. The provider does that before its first write to a director.
func IntroducePartner(ctx context.Context, d, partner *director.Director) error {
	return put(ctx, d, "/v1/partners", fmt.Sprintf(`{%q:%q}`, partner.Host.Name(), partner.Endpoint))
}

func put(ctx context.Context, d *director.Director, path, body string) error {
	status, response, err := d.Call(ctx, http.MethodPut, path, body)
	if err == nil && status >= http.StatusMultipleChoices {
		return fmt.Errorf("PUT %s on %s: status %d: %s", path, d.Host.Name(), status, response)
	}
	return err
}

// Address1 is the address of the first director from NewPair.
func Address1() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 11}) }

// Address2 is the address of the second director from NewPair.
func Address2() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 12}) }
