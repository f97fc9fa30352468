// Package wiretest upgrades agents on a real network, and checks that keepalived and other agents see no interruption.
package wiretest
