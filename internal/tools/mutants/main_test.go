package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Only the sample's slow test kills mutants. Its unrelated test would kill the first survivor if it ran.
func TestScoreCountsOnlyMutantsThatCompile(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module sample\n",
		"f.go": `package sample
func f(n int, s string) (int, string) {
switch {
case n > 0 && s != "":
return n + 1, s + s
}
return 0, s + "!"
}`,
		"f_test.go": `package sample
import ("os"; "testing"; "time")
func TestUnrelated(t *testing.T) { if os.Getenv("LVS_MUTANT") == "0" { t.Fail() } }
func TestQuick(t *testing.T) { f(1, "a") }
func TestSlow(t *testing.T) { time.Sleep(110 * time.Millisecond); if n, _ := f(1, "a"); n != 2 { t.Fail() } }`,
		"list.json": `{"files":[{"file_name":"f.go","mutations":[
{"type":"CONDITIONALS_BOUNDARY","line":4,"column":8}, {"type":"CONDITIONALS_NEGATION","line":4,"column":8},
{"type":"INVERT_LOGICAL","line":4,"column":12}, {"type":"CONDITIONALS_NEGATION","line":4,"column":17},
{"type":"ARITHMETIC_BASE","line":5,"column":10}, {"type":"ARITHMETIC_BASE","line":5,"column":17},
{"type":"ARITHMETIC_BASE","line":7,"column":13}]}]}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	var out strings.Builder
	err := score(t.Context(), &out, "list.json", ".", 61)
	const want = "f.go:4:8: survived with >= instead of >\nf.go:4:12: survived with || instead of &&\n.: killed 3 of 5 (60%)"
	if !strings.HasPrefix(out.String(), want) || !strings.Contains(fmt.Sprint(err), "below the floor") {
		t.Errorf("%v:\n%s", err, &out)
	}
}
