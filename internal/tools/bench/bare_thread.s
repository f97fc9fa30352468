// This file lets bare_thread.go declare functions of the runtime, which have no body there.
