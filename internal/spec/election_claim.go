package spec

import "net/netip"

// VacancyCause is why a backup expects to take over without a whole election.
type VacancyCause string

// The causes of a vacancy.
const (
	VacancyResigned  VacancyCause = "resigned"
	VacancyDropped   VacancyCause = "dropped"
	VacancyRecovered VacancyCause = "recovered"
	VacancyRejoined  VacancyCause = "rejoined"
)

// ElectionClaim is a backup's intention to take a vacant active role. The zero value means that it has none.
type ElectionClaim struct {
	Cause        VacancyCause `json:"cause" enum:"resigned,dropped,recovered,rejoined" doc:"the active router has resigned, its priority has dropped, this instance has left fault, or it is back from an outage of its link or agent"`
	Since        Duration     `json:"since" doc:"identifies the vacancy, by a clock of this director"`
	Predecessor  netip.Addr   `json:"predecessor,omitzero" doc:"the source of the other router that was active, if it is known"`
	Defers       bool         `json:"defers,omitzero" doc:"it lets other backups go first, because it has recently yielded or was unfit to preempt"`
	ServiceFails bool         `json:"service_fails,omitzero" doc:"it has service in yield_on, and its local service fails"`
	NetworkFails bool         `json:"network_fails,omitzero" doc:"it has network in yield_on, and may be cut off"`
}

// Exists reports whether the backup claims the role.
func (c ElectionClaim) Exists() bool { return c.Cause != "" }
