// Package container reports whether the agent runs from its container image.
package container

import "os"

// Variable is the environment variable that the image sets to 1.
const Variable = "LVS_CONTAINER"

// Inside reports whether this process runs from the image. A system container with a service manager does not count.
func Inside() bool { return os.Getenv(Variable) == "1" }
