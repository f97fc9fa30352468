// Package probetest has the servers and programs that the tests of agent/check and agent/check/probe share. It must not import
// either, because their tests are internal.
package probetest
