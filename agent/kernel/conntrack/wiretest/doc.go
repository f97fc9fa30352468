// Package wiretest tests package conntrack with the kernel's table, in network namespaces.
package wiretest
