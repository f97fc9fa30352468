package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// flakyList has the cause of each test that may be rerun. A key's package is the end of an import path.
type flakyList map[testID]string

// readFlakyList reads lines of the form "PACKAGE TEST CAUSE". Without a file, nothing is rerun.
func readFlakyList(file string) (flakyList, error) {
	list := flakyList{}
	if file == "" {
		return list, nil
	}
	text, err := textfile.Read(file, 1<<20)
	if err != nil {
		return nil, err
	}

	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("%s:%d: write a package, a test, and the cause of its failures", file, i+1)
		}
		list[testID{Package: words[0], Test: words[1]}] = strings.Join(words[2:], " ")
	}
	return list, nil
}

// cause returns "" unless exactly this test is listed. An entry does not cover subtests, which can fail for other reasons.
func (l flakyList) cause(id testID) string {
	for listed, cause := range l {
		if id.Test == listed.Test && strings.HasSuffix(id.Package, "/"+listed.Package) {
			return cause
		}
	}
	return ""
}

// toRerun returns the top-level tests that get a second attempt: none, unless every failure of the suite is listed, or
// happened during a stall.
func (l flakyList) toRerun(r report) (roots []testID) {
	failures := r.with(failed)
	for _, test := range r.Results {
		if test.Status != failed {
			continue
		}

		// A crash, a data race and an unmarked skip have a reason. No entry excuses them.
		ordinary := test.Reason == ""
		hasFailedSubtest := slices.ContainsFunc(failures, test.ID.isAncestorOf)
		explained := hasFailedSubtest || l.cause(test.ID) != "" || test.Stall > 0
		if !ordinary || !explained {
			return nil
		}

		if root := test.ID.root(); !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
	}
	return roots
}
