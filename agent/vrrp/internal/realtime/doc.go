// Package realtime runs work on threads with real-time priority, passes them commands without ever blocking them, and
// measures how late they wake up.
package realtime
