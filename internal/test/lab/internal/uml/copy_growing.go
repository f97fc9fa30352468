package uml

import (
	"io"
	"os"
	"time"
)

// followInterval is how often a growing file is checked.
const followInterval = 50 * time.Millisecond

// CopyGrowing copies a growing file until done is closed, and then the rest of it.
func CopyGrowing(name string, to io.Writer, done <-chan struct{}) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	// Hide the file types, because in-kernel copying does not work for a growing file.
	from, to := struct{ io.Reader }{f}, struct{ io.Writer }{to}
	tick := time.NewTicker(followInterval)
	defer tick.Stop()
	for {
		if _, err := io.Copy(to, from); err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-done:
			_, err := io.Copy(to, from)
			return err
		}
	}
}
