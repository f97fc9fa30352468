// Package ipvs reads, compares and changes the kernel's table of virtual services. It does the same for the sync daemons
// and timeouts of IPVS.
//
// A Table is a value. Diff is a pure function that returns the operations that turn one table into another. Kernel reads
// the real table and executes operations; Fake does so in memory. The package does not know what the table should hold, nor
// why: it knows no specification, health, ownership or policy.
//
// # Netlink clients
//
// moby/ipvs reads and sets the timeouts, behind the guards of package mobyipvs, and supplies the forwarding constants.
//
// Services, destinations, statistics and sync daemons use this package's own encoding of linux/ip_vs.h, sent in batches by
// package nlbatch. So do the timeouts after a reload of the ip_vs module, which moby/ipvs does not notice. For the table,
// moby/ipvs 1.1.0 is too slow or incorrect:
//
//   - It waits for the reply to each message, which takes several times as long for a whole table.
//   - It omits the address family when it writes a destination, so an IPv6 tunnel endpoint of an IPv4 service becomes a
//     wrong IPv4 address.
//   - It truncates weights to 16 bits and counters to 32, and does not detect an interrupted dump.
//   - It has no tunnel options or sync daemons, and does not read persistence engines.
package ipvs
