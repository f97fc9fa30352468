// Package hook delivers events to programs on the director and to webhook endpoints.
//
// It reads the event log with a cursor of its own, so publishing an event never waits for a hook. Each notification is
// stored before it is sent and removed afterwards. After a crash a hook may get it twice, but it never misses one. Each
// hook gets its notifications in order. Only programs for different states of one object wait for each other.
//
// The package does not know where events come from.
package hook
