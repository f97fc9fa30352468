package keepalived

import (
	"path"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// faultWeight is the weight at which a tracked file puts an instance into fault.
const faultWeight = 254

func trackedFileWord(all *index) keyword[*director] {
	type word = keyword[*script]
	inside := words(all, "track_file",
		word{name: "file", take: once(func(v *script) bool { return v.File != "" }, value(func(v *script, s *statement, file string) {
			v.File = path.Clean(file)
			if !path.IsAbs(file) {
				v.File = path.Join(homes[1], file)
				v.differ(s, "the path is relative, and %s is used: fix it if keepalived reads another file", v.File)
			}
		}))},
		word{name: "weight", take: once(func(v *script) bool { return v.weight != 1 }, valueWithOptions(func(v *script, s *statement, text string) {
			v.weight, _ = bounds{low: -faultWeight, high: faultWeight, resets: true, fallback: 1}.read(v, s, text)
			v.inverse = v.inverse || s.word(2) == "reverse"
		}))},
		word{name: "init_file", take: func(v *script, s *statement) {
			if n, _ := leadingInteger(s.word(1)); n != 0 || slices.Contains(s.words, "overwrite") {
				v.differ(s, "an agent does not write the file: have systemd-tmpfiles write it at boot")
				return
			}
			v.note(s, "an agent does not create the file, and treats a missing one as 0")
		}},
	)

	return keyword[*director]{name: "track_file", also: []string{"vrrp_track_file"}, take: func(d *director, s *statement) {
		v := newScript(s)
		v.weight = 1
		inside.read(all, v, s.body)
		d.scripts = append(d.scripts, v)
	}}
}

// fileTrack translates the weight of a tracked file. keepalived multiplies it by the file's number, and an agent's script
// fails if the number is not 0.
func fileTrack(to remarkTarget, s *statement, t spec.Track) spec.Track {
	if t.Weight == 0 {
		return t
	}

	weight := t.Weight
	if t.Inverse {
		weight = -weight
	}
	if weight == -faultWeight {
		to.list().note(s, "any number other than 0 means fault; keepalived requires a positive one")
		return spec.Track{}
	}
	to.list().differ(s, "the priority changes by %d for any number other than 0, and keepalived multiplies: check that the file holds only 0 or 1", weight)
	return spec.Track{Weight: -min(maxTrackWeight, max(weight, -weight)), Inverse: weight > 0}
}

// trackedFiles returns the files that agent.hcl has to list.
func (c *configuration) trackedFiles() (files []string) {
	var seen set[string]
	for _, s := range c.scripts {
		if s.File != "" && seen.add(s.File) {
			files = append(files, s.File)
			s.todo(s.at.find("file"), "allow the agent to read it: add %q to tracked_files in agent.hcl on each director, and give the file mode 0644", s.File)
		}
	}
	slices.Sort(files)
	return files
}
