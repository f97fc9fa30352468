// Package balance reconciles the kernel's IPVS table with the desired state and the servers' health.
//
// Start reading in pass.go, which has one reconciliation pass from top to bottom; write.go has its final step. A pass
// reads the table from the kernel, so no event can be lost. It writes only the difference, so correct entries are not
// disturbed.
//
// These decisions are pure functions:
//
//   - states.next: which servers and services are healthy. A restart does not change that.
//   - Compute: the desired table.
//   - keepForeign: the same table with external changes preserved, for the policy drift.Report.
//   - differences: drift, field by field.
//
// Health checks, kernel access and the record of owned services are behind the interfaces Checks, Kernel and Ledger.
package balance
