package ipvs

import "github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"

const (
	startupNote = "If the service needs new real servers that are not healthy yet, the apply waits two minutes for them, or for " +
		"this timeout if you set it."
	drainNote = "A destroy also waits for the servers' connections to drain. After a timeout, the directors keep draining until " +
		"`drain_timeout`."
)

// Any write of a service can wait for new servers, but only the delete of a server drains.
var (
	serviceTimeoutNotes = lifecycle.TimeoutNotes{Create: startupNote, Update: startupNote}
	serverTimeoutNotes  = lifecycle.TimeoutNotes{Create: startupNote, Update: startupNote, Delete: drainNote}
)
