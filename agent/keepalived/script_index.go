package keepalived

import (
	"fmt"
	"strings"
)

// scriptIndex finds the scripts of one director.
type scriptIndex struct {
	names namespace
	// trackable has the position in director.scripts of the first usable block of each kind and name.
	trackable map[scriptBlock]int
	// ofChecks has the scripts of MISC_CHECK blocks.
	ofChecks map[scriptAction]*script
}

type scriptBlock struct{ keyword, name string }

type scriptAction struct{ command, process string }

// commandKey converts a command or its arguments to a map key.
func commandKey(words []string) string { return fmt.Sprintf("%q", words) }

// indexScripts indexes the scripts that have their own blocks, once they have their final names.
func indexScripts(scripts []*script) scriptIndex {
	x := scriptIndex{trackable: map[scriptBlock]int{}, ofChecks: map[scriptAction]*script{}}
	for i, s := range scripts {
		x.names.taken.add(objectName(s.name))
		block := scriptBlock{strings.Replace(s.at.words[0], "vrrp_track_file", "track_file", 1), s.at.word(1)}
		usable := s.runs() || s.shell != ""
		if _, seen := x.trackable[block]; !seen && usable {
			x.trackable[block] = i
		}
	}
	return x
}
