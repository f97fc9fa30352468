// Package wiretest tests how package firewall reads the rules of a real kernel with the installed nft.
package wiretest
