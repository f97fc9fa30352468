package keepalived

import (
	"fmt"
	"strconv"
	"strings"
)

// maxGenerated is how many lines ~SEQ, ~LST and multiline variables may add to a director's files.
const maxGenerated = 1_000_000

// generate accounts for lines before they are added.
func (r *lineReader) generate(lines int, at position) error {
	r.generated += lines
	if r.generated > maxGenerated {
		return fmt.Errorf("%s: ~SEQ, ~LST and variables generate more than %d lines: check the ranges, or convert the file in parts", at, maxGenerated)
	}
	return nil
}

// repeat adds the line after a ~SEQ(VAR, START, STEP, END) or ~LST(VAR, VALUE, ...) once for each value.
func (r *lineReader) repeat(s *statement, depth int) error {
	head, text, closed := strings.Cut(s.text, ")")
	kind, list, opened := strings.Cut(head, "(")
	s.text = kind // the rest may have a password
	if replaced, _ := r.replace(list, s.at); len(replaced) == 1 {
		list = replaced[0]
	}

	rows := rowsOf(list)
	if !closed || !opened || len(rows) < 2 || !areNames(rows[0]) {
		r.todo(s, "this is not ~SEQ(VAR, START, STEP, END) or ~LST(VAR, VALUE, ...): keepalived ignores it")
		return nil
	}

	names := rows[0]
	count := len(rows) - 1
	row := func(i int) []string { return rows[1+i] }
	if strings.HasPrefix(kind, "~SEQ") {
		var ok bool
		count, row, ok = sequence(rows[1:], strings.HasPrefix(kind, "~SEQx"))
		if !ok {
			r.todo(s, "these are not numbers from START to END: keepalived ignores it")
			return nil
		}
	}

	if err := r.generate(count, s.at); err != nil {
		return err
	}
	for i := range count {
		values := row(i)
		for k, name := range names {
			r.set(name, values[min(k, len(values)):min(k+1, len(values))])
		}
		if err := r.add(strings.TrimSpace(text), s.at, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// rowsOf splits "a, b" into rows of one value, and "{a, b}, {c, d}" into rows of several.
func rowsOf(list string) (rows [][]string) {
	grouped := false
	for value := range strings.SplitSeq(list, ",") {
		value, opens := strings.CutPrefix(strings.TrimSpace(value), "{")
		if !grouped {
			rows = append(rows, nil)
		}
		grouped = grouped || opens
		if grouped && strings.HasSuffix(value, "}") {
			value, grouped = value[:len(value)-1], false
		}
		rows[len(rows)-1] = append(rows[len(rows)-1], strings.TrimSpace(value))
	}
	return rows
}

func areNames(words []string) bool {
	for _, word := range words {
		if word == "" || nameLength(word) != len(word) {
			return false
		}
	}
	return true
}

// sequence returns the numbers of a ~SEQ from its arguments: END, START and END, or START, STEP and END.
func sequence(arguments [][]string, hexadecimal bool) (count int, row func(int) []string, ok bool) {
	numbers := make([]int64, len(arguments))
	for i, text := range arguments {
		var err error
		numbers[i], err = strconv.ParseInt(text[0], 0, 62)
		if err != nil {
			return 0, nil, false
		}
	}

	var start, step, end int64
	switch len(numbers) {
	case 1:
		start, step, end = 1, 1, numbers[0]
	case 2:
		start, step, end = numbers[0], 1, numbers[1]
		if end < start {
			step = -1
		}
	case 3:
		start, step, end = numbers[0], numbers[1], numbers[2]
	}

	if step == 0 || stepsAway(start, step, end) {
		return 0, nil, false
	}

	base := 10
	if hexadecimal {
		base = 16
	}
	count = int(min((end-start)/step, maxGenerated)) + 1
	row = func(i int) []string { return []string{strconv.FormatInt(start+int64(i)*step, base)} }
	return count, row, true
}

// stepsAway reports whether a sequence moves away from its end.
func stepsAway(start, step, end int64) bool {
	if step < 0 {
		return start < end
	}
	return start > end
}
