package config

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
)

func TestAddressLifetime(t *testing.T) {
	for _, c := range []struct {
		inContainer, text string
		want              time.Duration
	}{
		{"", "", 0},
		{"", `address_lifetime = "5s"`, 5 * time.Second},
		{"1", "", 10 * time.Second},
		{"1", `address_lifetime = "0s"`, 0},
	} {
		t.Setenv(container.Variable, c.inContainer)
		if got, err := Parse("agent.hcl", []byte(c.text)); err != nil || got.AddressLifetime != c.want {
			t.Errorf("%+v: got %s, %v", c, got.AddressLifetime, err)
		}
	}
	for _, value := range []string{"4s", "-10s", "5500ms", "61m", "10"} {
		if _, err := Parse("agent.hcl", []byte(`address_lifetime = "`+value+`"`)); err == nil || !strings.Contains(err.Error(), "agent.hcl: address_lifetime: ") {
			t.Errorf("%s: got %v", value, err)
		}
	}
}
