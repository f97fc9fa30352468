// Package wiretest tests VIP probes between network namespaces. Tunnels and IPVS are in internal/test/e2e/pairtest.
package wiretest
