package spec

import (
	"strings"
	"testing"
)

func TestDCSEndpointsAreDistinctAddressesOnTheNetwork(t *testing.T) {
	t.Parallel()
	for list, valid := range map[string]bool{
		"192.0.2.20:2379 [2001:db8::1]:2379": true,
		"192.0.2.20:2379 192.0.2.20:2379":    false,
		"192.0.2.20":                         false,
		"etcd.example.com:2379":              false,
		"127.0.0.1:2379":                     false,
	} {
		check := DatabaseCheck{Role: RolePrimary, Patroni: &PatroniCheck{Port: 8008, DCSEndpoints: strings.Fields(list)}}
		if errs := check.validatePatroni(PostgreSQL); (len(errs) == 0) != valid {
			t.Errorf("%s: %v", list, errs)
		}
	}
}
