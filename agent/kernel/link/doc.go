// Package link manages network interfaces and their addresses, and announces addresses with gratuitous ARP and
// unsolicited neighbor advertisements. Kernel uses netlink and packet sockets, and Memory is an in-memory fake.
//
// It knows nothing about VRRP, or why an address is added or removed. It removes only addresses and interfaces that a
// ledger or a marker in the kernel identifies as the agent's.
package link
