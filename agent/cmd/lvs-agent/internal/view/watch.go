package view

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// watchInterval is the time between redraws.
const watchInterval = time.Second

// errNoTerminal is returned if the output of --watch is not a terminal.
var errNoTerminal = errors.New("--watch requires a terminal: use lvs-agent events, which prints one line per change")

// Watch redraws the output of show every second until the context is canceled.
func Watch(ctx context.Context, terminal io.Writer, show func(Screen) error) error {
	file, ok := terminal.(*os.File)
	if !ok {
		return errNoTerminal
	}

	for {
		size, err := unix.IoctlGetWinsize(int(file.Fd()), unix.TIOCGWINSZ)
		if err != nil {
			return errNoTerminal
		}

		var frame bytes.Buffer
		on := ScreenOf(file)
		on.Writer = &frame
		if err := show(on); err != nil {
			frame.Reset()
			on.paragraph(red, err.Error()) // the next one may succeed
		}

		if ctx.Err() == nil { // discard an interrupted frame
			if _, err := io.WriteString(file, redraw(frame.String(), int(size.Row))); err != nil {
				return err
			}
		}
		if !goroutine.Sleep(ctx, watchInterval) {
			return nil
		}
	}
}

// Control sequences of terminals (ECMA-48).
const (
	toTheTop    = "\x1b[H"
	eraseLine   = "\x1b[K" // from here on
	eraseScreen = "\x1b[J" // from here on
)

// redraw returns the output that overwrites the previous frame with text. Lines that do not fit are replaced by their count.
func redraw(text string, rows int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if rows > 0 && len(lines) >= max(rows, 2) {
		rows = max(rows, 2)
		lines = append(lines[:rows-2], fmt.Sprintf("… and %d more lines", len(lines)-rows+2))
	}

	var b strings.Builder
	b.WriteString(toTheTop)
	for _, line := range lines {
		b.WriteString(line + eraseLine + "\r\n")
	}
	b.WriteString(eraseScreen)
	return b.String()
}
