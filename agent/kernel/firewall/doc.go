// Package firewall reads the host's netfilter rules, works out which rules would drop a packet, and writes the commands that
// allow it. It changes nothing, and knows nothing about directors.
//
// A condition that it cannot evaluate may match or not. A packet counts as blocked only if it is dropped either way, so
// unusual rules can hide a problem but cannot cause a false alarm.
package firewall
