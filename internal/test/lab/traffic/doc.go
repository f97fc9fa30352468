// Package traffic generates and observes traffic on lab hosts: web and echo servers, clients that measure outages and
// broken connections, and packet capture.
package traffic
