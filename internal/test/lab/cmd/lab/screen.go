package main

import (
	"bytes"
	"io"
	"os"
	"sync"
)

// screen shows one of several terminals.
type screen struct {
	mu    sync.Mutex
	shown int
}

// typeInto forwards keyboard input to the visible terminal, and switches terminals on switchKey.
func (s *screen) typeInto(keyboards []io.Writer) {
	keys := make([]byte, 256)
	for {
		n, err := os.Stdin.Read(keys)
		if err != nil {
			return
		}
		for typed := keys[:n]; len(typed) > 0; {
			before, after, next := bytes.Cut(typed, []byte{switchKey})
			if len(before) > 0 {
				_, _ = keyboards[s.current()].Write(before)
			}
			if next {
				s.next(len(keyboards))
				_, _ = keyboards[s.current()].Write([]byte{'\n'}) // for its prompt
			}
			typed = after
		}
	}
}

func (s *screen) current() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shown
}

func (s *screen) next(count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shown = (s.shown + 1) % count
}

// of returns the writer for a terminal. Output is discarded while another terminal is visible.
func (s *screen) of(terminal int) io.Writer { return shownPart{s, terminal} }

type shownPart struct {
	screen   *screen
	terminal int
}

func (p shownPart) Write(text []byte) (int, error) {
	if p.screen.current() == p.terminal {
		_, _ = os.Stdout.Write(text)
	}
	return len(text), nil
}
