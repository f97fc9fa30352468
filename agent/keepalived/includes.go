package keepalived

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Limits of includes.
const (
	maxIncludeDepth  = 16
	maxIncludedFiles = 20_000
	maxAlternatives  = 256
)

// homes are the directories in which keepalived looks for its configuration, the longest first.
var homes = []string{"/usr/local/etc/keepalived", "/etc/keepalived"}

// dualPath is a file or directory as this host and the director know it.
type dualPath struct{ local, remote string }

// tree maps the paths of one director to this host, which usually has only a copy of the director's home.
type tree struct {
	// top is the directory of the main file. Unless known is set, its remote path is a guess.
	top   dualPath
	known bool
	// root is the local directory that corresponds to the director's /.
	root string
	// single means that no other director is converted, so this host may be the director.
	single bool
}

func treeOf(file string, single bool) tree {
	t := tree{top: dualPath{filepath.Dir(file), homes[1]}, root: filepath.Dir(file), single: single}
	dir, _ := filepath.Abs(t.top.local) // without it, the directory counts as a copy
	for _, home := range homes {
		if root, is := strings.CutSuffix(dir, home); is {
			t.top.remote = home
			t.known = true
			t.root = root
			break
		}
	}
	return t
}

// place returns the directory at which a pattern starts, and the rest of the pattern.
func (t tree) place(pwd dualPath, pattern string) (start dualPath, rest string) {
	if !filepath.IsAbs(pattern) {
		return pwd, pattern
	}

	pattern = filepath.Clean(pattern)
	if !t.known {
		dir, _ := filepath.Abs(t.top.local)
		for _, home := range slices.Concat([]string{dir}, homes) {
			if rest, is := strings.CutPrefix(pattern, home+"/"); is {
				return dualPath{t.top.local, home}, rest
			}
		}
	}
	return dualPath{t.root + "/", "/"}, pattern[1:]
}

// includes returns the pattern of an include, which may have a letter that makes a missing file an error.
func includes(text string) (pattern string, is bool) {
	rest, is := strings.CutPrefix(text, "include")
	if !is || rest == "" {
		return "", false
	}
	if strings.IndexByte("rmwba", rest[0]) >= 0 {
		rest = rest[1:]
	}
	if rest == "" || !isBlank(rest[0]) {
		return "", false
	}
	return strings.Trim(rest, " \t"), true
}

func (r *lineReader) addIncluded(s *statement, pattern string) error {
	r.included++
	if r.included > maxIncludedFiles {
		return tooManyIncludes(s.at)
	}

	switch {
	case r.include == nil:
		r.todo(s, "it is not read: nothing can be included here")
		return nil
	case r.depth == maxIncludeDepth:
		r.todo(s, "it is not read: includes are nested more than %d deep", maxIncludeDepth)
		return nil
	case strings.HasPrefix(pattern, `"`):
		r.todo(s, "keepalived takes the quotes as part of the name, and reads nothing: to convert the files, remove the quotes")
		return nil
	}

	patterns := alternatives(pattern)
	if len(patterns) > maxAlternatives {
		return fmt.Errorf("%s: the include has more than %d alternatives in braces: use a wildcard", s.at, maxAlternatives)
	}

	var files []dualPath
	for _, one := range patterns {
		files = append(files, r.find(s, one)...)
	}
	r.included += max(len(files)-1, 0)
	if r.included > maxIncludedFiles {
		return tooManyIncludes(s.at)
	}

	outer := r.pwd
	r.depth++
	defer func() { r.depth, r.pwd = r.depth-1, outer }()

	for _, file := range files {
		text, err := r.include(file.local)
		if err != nil {
			return err
		}
		r.pwd = dualPath{filepath.Dir(file.local), filepath.Dir(file.remote)}
		if err := r.read(file.local, text); err != nil {
			return err
		}
	}
	return nil
}

func tooManyIncludes(at position) error {
	return fmt.Errorf("%s: more than %d files are included: check whether a file includes itself", at, maxIncludedFiles)
}

// find returns the files that keepalived reads for a pattern, and remarks on what may be missing.
func (r *lineReader) find(s *statement, pattern string) []dualPath {
	start, rest := r.tree.place(r.pwd, pattern)
	wanted := filepath.Join(start.local, rest)
	files, err := glob(start, rest)
	if err != nil {
		r.todo(s, "%q is not a valid pattern: %v", pattern, err)
		return nil
	}

	if len(files) == 0 && r.tree.single && filepath.IsAbs(pattern) {
		files, _ = glob(dualPath{"/", "/"}, pattern)
		if len(files) > 0 {
			r.todo(s, "it is read from this host: if that is not the director, copy the director's files to %s", shownName(wanted))
		}
	}

	if len(files) == 0 {
		// A copy of the home is complete if it has the subdirectory.
		dir := filepath.Dir(wanted)
		if _, err := os.Stat(dir); err == nil && strings.Contains(filepath.Base(rest), "*") && filepath.Dir(rest) != "." {
			r.note(s, "no file in %s matches", shownName(dir))
		} else {
			r.todo(s, "%s is missing: copy it from the director, and convert again", shownName(wanted))
		}
	}

	return slices.DeleteFunc(files, func(file dualPath) bool {
		info, err := os.Stat(file.local)
		if err != nil || !info.Mode().IsRegular() {
			return true
		}
		executable := info.Mode()&0o111 != 0
		if executable {
			r.todo(s, "keepalived skips %s, because it is executable: if only this copy is, run chmod a-x on it", shownName(file.local))
		}
		return executable
	})
}

var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// glob matches as glob(3) does, whose wildcards skip a leading dot.
func glob(start dualPath, pattern string) (all []dualPath, _ error) {
	full := filepath.Join(globEscaper.Replace(start.local), pattern)
	names, err := filepath.Glob(full)
	slices.Sort(names)
	for _, name := range names {
		if rest, err := filepath.Rel(start.local, name); err == nil && !isHidden(name, full) {
			all = append(all, dualPath{name, filepath.Join(start.remote, rest)})
		}
	}
	return all, err
}

func isHidden(name, pattern string) bool {
	written := strings.Split(pattern, "/")
	for i, part := range strings.Split(name, "/") {
		if strings.HasPrefix(part, ".") && i < len(written) && !strings.HasPrefix(written[i], ".") {
			return true
		}
	}
	return false
}

// alternatives expands {a,b}, innermost first. It stops above maxAlternatives.
func alternatives(pattern string) (all []string) {
	end := strings.IndexByte(pattern, '}')
	start := strings.LastIndexByte(pattern[:max(end, 0)], '{')
	if start < 0 {
		return []string{pattern}
	}
	for one := range strings.SplitSeq(pattern[start+1:end], ",") {
		all = append(all, alternatives(pattern[:start]+one+pattern[end+1:])...)
		if len(all) > maxAlternatives {
			break
		}
	}
	return all
}
