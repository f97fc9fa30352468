package vrrp

import "github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"

// Lateness is a histogram of how late adverts were sent.
type Lateness realtime.Lateness

// WakeupLatency measures how late the kernel wakes a real-time thread.
type WakeupLatency struct{ realtime.WakeupLatency }
