package spec

// The reasons of the warning clients_unanswered. They are also labels of a metric.
const (
	// ReasonServerLacksVIP means that a dr or tunnel server responds only on its own address.
	ReasonServerLacksVIP = "lacks_vip"
	// ReasonServerBehindRouter means that direct routing cannot reach a server.
	ReasonServerBehindRouter = "behind_router"
	// ReasonNoReturnRoute means that the responses of a nat server do not return through the director.
	ReasonNoReturnRoute = "no_return_route"
	ReasonServerRefuses = "refuses"
	ReasonServerSilent  = "silent"
)
