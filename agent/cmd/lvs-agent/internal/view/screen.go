// Package view renders the status of directors as tables that fit the terminal. It knows nothing of flags or of the
// agent's internals.
package view

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Screen is an output stream, with its width and color support if it is a terminal.
type Screen struct {
	io.Writer
	// columns is the terminal width, or 0 if it is unlimited.
	columns int
	// colors enables colored output. Color is never the only indicator.
	colors bool
	// Sudo means that the reader needs sudo to run a command as root.
	Sudo bool
}

// ScreenOf returns the screen that a writer writes to. A pipe or a file has neither width nor colors.
func ScreenOf(w io.Writer) Screen {
	file, ok := w.(*os.File)
	if !ok {
		return Screen{Writer: w}
	}
	size, err := unix.IoctlGetWinsize(int(file.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return Screen{Writer: w}
	}

	kind := os.Getenv("TERM")
	colors := kind != "" && kind != "dumb" && os.Getenv("NO_COLOR") == ""
	return Screen{Writer: w, columns: int(size.Col), colors: colors}
}

// color is a text style, as an SGR parameter (ECMA-48).
type color string

// The colors.
const (
	plain  color = ""
	bold   color = "1"
	red    color = "31"
	green  color = "32"
	yellow color = "33"
)

func (s Screen) paint(c color, text string) string {
	if c == plain || !s.colors || text == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// paragraph prints text, wrapped to the screen's width.
func (s Screen) paragraph(c color, text string) {
	for _, line := range wrap(spec.Printable(text), s.columns) {
		fmt.Fprintln(s, s.paint(c, line))
	}
}

// warning prints a warning and its fix after a label.
func (s Screen) warning(c color, label string, w spec.Warning) {
	text, commands := w.Parts()
	s.paragraph(c, label+text)
	s.commands(commands)
}

// commands prints shell commands. They are never wrapped, so that they can be pasted.
func (s Screen) commands(lines []string) {
	for _, line := range lines {
		fmt.Fprintln(s, "    "+spec.Printable(line))
	}
}

// table is rows of cells with a header.
type table struct {
	head []string // may be nil
	rows [][]string
	// Cells in the column range from states to until are colored by paint, or by the state that they start with.
	states, until int
	paint         func(string) color
	// noted means that the last column contains sentences. nested means that each row uses only one of the first two cells.
	noted, nested bool
	// commands are printed below the row with that index.
	commands map[int][]string
}

// gap is the number of spaces between columns.
const gap = 2

// table prints a table. If it is too wide, cells wrap and sentences move below their rows.
func (s Screen) table(t table) {
	if len(t.rows) == 0 {
		return
	}

	buffered := bufio.NewWriter(s.Writer)
	defer func() { _ = buffered.Flush() }() // a screen ignores write errors
	s.Writer = buffered

	lines, heads := t.rows, 0
	if t.head != nil {
		lines = slices.Insert(slices.Clone(lines), 0, t.head)
		heads = 1
	}
	for _, line := range lines {
		for i := range line {
			line[i] = spec.Printable(line[i])
		}
	}

	columns := len(lines[0])
	unwrapped, _ := fit(lines, columns, 0, 0)
	tooWide := s.columns > 0 && sum(unwrapped)+gap*(columns-1) > s.columns
	if t.nested && tooWide {
		lines = nest(lines)
		heads = 2
		columns--
		t.states, t.until = t.states-1, t.until-1
	}

	widths, readable := fit(lines, columns, t.states, s.columns)
	below := t.noted && !readable
	if below {
		columns--
		widths, _ = fit(lines, columns, t.states, s.columns)
		if heads == 2 {
			lines[0][columns], lines[1][columns] = "", lines[0][columns]
		}
	}

	paint := t.paint
	if paint == nil {
		paint = stateColor
	}
	for n, line := range lines {
		about := func(i int, text string) color {
			switch {
			case n < heads:
				return bold
			case i >= t.states && i < t.until:
				return paint(text)
			}
			return plain
		}

		s.row(line[:columns], widths, about)
		s.commands(t.commands[n-heads])
		if !below || line[columns] == "" {
			continue
		}
		for _, text := range wrap(strings.Repeat(" ", 2*gap)+line[columns], s.columns) {
			fmt.Fprintln(s, s.paint(about(columns, text), text))
		}
	}
}

// nest moves the second column below the first, and stacks their headers.
func nest(lines [][]string) (nested [][]string) {
	for n, line := range lines {
		below := append([]string{strings.Repeat(" ", gap) + line[1]}, line[2:]...)
		if line[0] == "" {
			nested = append(nested, below)
			continue
		}
		nested = append(nested, append([]string{line[0]}, line[2:]...))
		if n == 0 {
			nested = append(nested, append(below[:1:1], make([]string, len(line)-2)...))
		}
	}
	return nested
}

// row prints cells side by side.
func (s Screen) row(cells []string, widths []int, colorOf func(int, string) color) {
	wrapped := make([][]string, len(cells))
	height := 1
	for i, text := range cells {
		wrapped[i] = wrap(text, widths[i])
		height = max(height, len(wrapped[i]))
	}

	for n := range height {
		line, blanks := "", 0
		for i, parts := range wrapped {
			if n < len(parts) && parts[n] != "" {
				line += strings.Repeat(" ", blanks) + s.paint(colorOf(i, cells[i]), parts[n])
				blanks = -widthOf(parts[n])
			}
			blanks += widths[i] + gap
		}
		fmt.Fprintln(s, line)
	}
}

// fit returns column widths that fit the screen. It shrinks the widest columns first, and the leading name columns last.
// readable reports whether all words remain legible.
func fit(lines [][]string, columns, names, room int) (widths []int, readable bool) {
	widths = make([]int, columns)
	words := make([]int, columns)
	for _, line := range lines {
		for i, text := range line[:columns] {
			widths[i] = max(widths[i], widthOf(text))
			if room == 0 {
				continue
			}
			indent := len(text) - len(strings.TrimLeft(text, " "))
			for word := range strings.FieldsSeq(text) {
				words[i] = max(words[i], indent+minWidth(word))
			}
		}
	}
	if room == 0 {
		return widths, true
	}

	room -= gap * (columns - 1)
	narrow(widths, slices.Concat(widths[:names], words[names:]), room)
	narrow(widths, words, room)
	if sum(widths) <= room {
		return widths, true
	}

	narrow(widths, make([]int, columns), room)
	return widths, false
}

// narrow shrinks the widest columns until all fit into room, or each has its minimum width.
func narrow(widths, least []int, room int) {
	for sum(widths) > room {
		widest := -1
		for i, width := range widths {
			canShrink := width > max(least[i], 1)
			isWidest := widest < 0 || width > widths[widest]
			if canShrink && isWidest {
				widest = i
			}
		}
		if widest < 0 {
			return
		}
		widths[widest]--
	}
}

// minWidth returns the minimum column width for a word. Long words can break after punctuation.
func minWidth(word string) (least int) {
	const long = 15 // maximum length of an IPv4 address
	if widthOf(word) <= long {
		return widthOf(word)
	}

	for word != "" {
		end := strings.IndexAny(word, breaks) + 1
		if end == 0 {
			end = len(word)
		}
		least = max(least, widthOf(word[:end]))
		word = word[end:]
	}
	return least
}

// widthOf returns the number of terminal columns of a text. Plain ASCII skips the search for grapheme clusters, which is slow.
func widthOf(text string) int {
	if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return runewidth.StringWidth(text)
	}
	return len(text)
}

// breaks are the characters after which a long word can break.
const breaks = "-_./:,"

func sum(widths []int) (all int) {
	for _, width := range widths {
		all += width
	}
	return all
}

// wrap breaks text into lines: between words if possible, then after punctuation, then anywhere. It never truncates, so
// different names stay distinguishable. Every line has the indentation of the first. A width of 0 is unlimited.
func wrap(text string, width int) (lines []string) {
	if width <= 0 || widthOf(text) <= width {
		return []string{text}
	}

	indent := text[:len(text)-len(strings.TrimLeft(text, " "))]
	width = max(width-len(indent), 1)
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" {
			if widthOf(line)+1+widthOf(word) <= width {
				line += " " + word
				continue
			}
			lines = append(lines, indent+line)
		}

		for widthOf(word) > width {
			part := firstPart(word, width)
			lines = append(lines, indent+part)
			word = word[len(part):]
		}
		line = word
	}
	return append(lines, indent+line)
}

// firstPart returns the beginning of a word that is too long for one line. It is never empty.
func firstPart(word string, width int) string {
	part := runewidth.Truncate(word, width, "")
	if part == "" { // the first letter is wider than the line
		_, size := utf8.DecodeRuneInString(word)
		part = word[:size]
	}

	if end := strings.LastIndexAny(part, breaks) + 1; end > len(part)/2 {
		return part[:end]
	}
	return part
}

// stateColor returns the color of a text that begins with a state.
func stateColor(text string) color {
	state, _, _ := strings.Cut(text, ",")
	switch state {
	case spec.AllIsWell, spec.ServiceUp, spec.ServerHealthy, spec.Healthy.String(), string(spec.InstanceActive),
		string(spec.AnycastAdvertised), spec.PeerEstablished:
		return green
	case spec.ServiceDown, spec.ServiceDegraded, spec.ServerUnhealthy, spec.Unhealthy.String(), string(spec.InstanceFault),
		string(spec.AnycastNoPeer), string(spec.AnycastWithdrawn):
		return red
	case string(spec.AnycastLastResort):
		return yellow
	}
	return plain
}
