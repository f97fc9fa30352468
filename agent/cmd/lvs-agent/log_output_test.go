package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBlockedLogDelaysOneLineAndCountsWhatItDrops(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		o := &logOutput{to: writer}
		o.reportDropped = func(lines int) { _, _ = fmt.Fprintf(o, "dropped %d\n", lines) }
		line, began := strings.Repeat("x", 1023)+"\n", time.Now()
		for range logBacklog/len(line) + 7 {
			_, _ = io.WriteString(o, line)
		}
		if waited := time.Since(began); waited != logWriteTimeout {
			t.Errorf("the writers waited for %s", waited)
		}
		go func() {
			o.flush(time.Minute)
			_, _ = io.WriteString(o, "next\n")
			_ = writer.Close()
		}()
		got, _ := io.ReadAll(reader)
		if rest := strings.TrimPrefix(string(got), strings.Repeat(line, logBacklog/len(line))); rest != "dropped 7\nnext\n" {
			t.Errorf("after the backlog come %d bytes: %.50q", len(rest), rest)
		}
	})
}
