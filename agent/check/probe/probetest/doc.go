// Package probetest has the servers and programs that the tests of probes and of their scheduler share. It must not import
// either, because their tests are internal.
package probetest
