// Package wiretest tests anycast announcements against FRR and BIRD. Each director is a process on its own host, with
// real kernel routes but without IPVS.
package wiretest
