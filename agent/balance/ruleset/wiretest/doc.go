// Package wiretest tests package ruleset with the kernel's nftables, in network namespaces.
package wiretest
