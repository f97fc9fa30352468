package httpserver

// The tests with credentials are external, because the package auth imports this one. They share these helpers.
var (
	Dial              = dial
	Listening         = listening
	ListeningInMemory = listeningInMemory
	Pool              = pool
	ServeTLS          = serve
)
