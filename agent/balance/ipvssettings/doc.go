// Package ipvssettings reconciles a host's IPVS settings: connection sync, timeouts and sysctls.
//
// The original value of a setting is recorded before it is changed, and restored when the setting is no longer
// configured. IP forwarding and conntrack stay on instead, because other programs may rely on them by then. A record
// from an earlier boot is ignored, because the kernel has since started with its defaults. Running sync daemons are
// adopted, and restarted only if their parameters differ. They are stopped when connection sync is no longer configured.
//
// The decisions are pure: desiredSettings computes the target, and differences reports drift. Reconciler runs them.
// Like balance, it starts every pass from the kernel's state and writes only the difference. Access to IPVS and the
// host, the VRRP states and the record of original values are behind the interfaces IPVS, Machine, Roles and Ledger.
package ipvssettings
