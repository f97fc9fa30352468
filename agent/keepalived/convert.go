package keepalived

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Input is the keepalived.conf of one director.
type Input struct {
	// Director is its name, or "" for d1, d2 and so on.
	Director string
	File     string
	// ScriptUser runs the scripts for which the file names no user: keepalived_script if the director has that user, or else
	// root. It is "" if the director's users are unknown.
	ScriptUser string
}

// Result is a Terraform configuration with remarks about the conversion.
type Result struct {
	Directors []string `json:"directors"`
	// Main contains the resources, and Variables the input variables.
	Main      string `json:"main.tf"`
	Variables string `json:"variables.tf"`
	// Programs contains the blocks to add to each agent.hcl, or "" if none are needed. Only it may contain passwords.
	Programs string   `json:"programs.hcl,omitempty"`
	Remarks  []Remark `json:"remarks"`
	// Gains lists, in English, the protection that the defaults add to keepalived's behavior.
	Gains string `json:"gains,omitempty"`

	passwords scriptPasswords
}

// Looks reports whether any remark needs review before the configuration is used.
func (r *Result) Looks() bool { return remarks(r.Remarks).hasTODO() }

// maxDirectors is how many directors one configuration may have.
const maxDirectors = 64

// Convert converts the files of all directors. It returns an error if one of them cannot be read as a keepalived.conf.
func Convert(inputs []Input) (*Result, error) {
	texts, err := readFiles(inputs)
	if err != nil {
		return nil, err
	}
	return convert(inputs, texts, readFile)
}

// ConvertRecommended is Convert with the defaults in place of keepalived's behavior. It adds the other settings that the VIPs need
// for the guarantee, or a TODO for those that need a decision.
func ConvertRecommended(inputs []Input) (*Result, error) {
	texts, err := readFiles(inputs)
	if err != nil {
		return nil, err
	}
	c, err := configure(inputs, texts, readFile)
	if err != nil {
		return nil, err
	}

	c.readScripts()
	c.recommend()
	return c.result(), nil
}

func readFiles(inputs []Input) (texts [][]byte, err error) {
	if len(inputs) > maxDirectors {
		return nil, fmt.Errorf("there are %d files: convert at most %d directors at once", len(inputs), maxDirectors)
	}

	texts = make([][]byte, len(inputs))
	for i, in := range inputs {
		texts[i], err = readFile(in.File)
		if err != nil {
			return nil, err
		}
	}
	return texts, nil
}

// maxObjects is the agent's default object limit. maxInstances exceeds the number of virtual routers in any real network.
const (
	maxObjects   = 100_000
	maxInstances = 1000
)

// objects counts the objects of all directors.
func objects(directors []*director) (n int) {
	for _, d := range directors {
		n += len(d.instances)
		for _, v := range d.services {
			n += 1 + len(v.servers)
		}
	}
	return n
}

// convert is Convert for files that are already in memory. A nil include disables includes and the reading of scripts.
func convert(inputs []Input, texts [][]byte, include func(string) ([]byte, error)) (*Result, error) {
	c, err := configure(inputs, texts, include)
	if err != nil {
		return nil, err
	}

	if include != nil {
		c.readScripts()
	}
	c.keepMeaning()
	return c.result(), nil
}

// configure parses and merges the files of all directors.
func configure(inputs []Input, texts [][]byte, include func(string) ([]byte, error)) (*configuration, error) {
	directors, err := readDirectors(inputs, texts, include)
	if err != nil {
		return nil, err
	}

	if n := objects(directors); n > maxObjects {
		return nil, fmt.Errorf("the files have %d instances, virtual servers and real servers: convert at most %d at once", n, maxObjects)
	}
	for i, d := range directors {
		if slices.ContainsFunc(directors[:i], func(o *director) bool { return o.name == d.name }) {
			return nil, fmt.Errorf("two files are for the director %s: give each its own name", d.name)
		}
	}
	return newConfiguration(directors), nil
}

// readDirectors returns a director for each file or, if all share one file, for each host that its @ conditions name.
func readDirectors(inputs []Input, texts [][]byte, include func(string) ([]byte, error)) ([]*director, error) {
	all := &index{blocks: map[string][]string{}, here: map[string]string{}}
	known := roots(all)

	var directors []*director
	shared := isOneFile(inputs, texts)
	for i, in := range inputs {
		name := in.Director
		if name == "" {
			name = "d" + itoa(i+1)
		}
		if bad := spec.ValidateName(name); bad != nil {
			return nil, fmt.Errorf("the director of %s: %w", in.File, bad)
		}

		files := treeOf(in.File, len(inputs) == 1)
		r := &lineReader{id: name, include: include, tree: files, pwd: files.top}
		d, err := readDirector(all, known, name, in, texts[i], r)
		if err != nil {
			return nil, err
		}

		// Identical copies of a file may still include different files.
		if len(inputs) > 1 && r.included > 0 {
			shared = false
		}

		ids := r.ids
		if len(ids) == 0 || !shared {
			if len(ids) > 0 && !slices.Contains(ids, name) {
				d.todo(&statement{text: "@" + strings.Join(ids, ", @"), at: position{d.file, 1}},
					"no line in these files applies to %s: name the directors as the file does, such as %s=%s", name, ids[0], filepath.Base(d.file))
			}
			directors = append(directors, d)
			continue
		}

		// One file for all the hosts that it names.
		if len(ids) == 1 {
			ids = append(ids, "others")
		}
		for _, id := range ids[:min(len(ids), maxDirectors)] {
			d, err := readDirector(all, known, objectName(id), in, texts[i], &lineReader{id: id, include: include, tree: files, pwd: files.top})
			if err != nil {
				return nil, err
			}
			directors = append(directors, d)
		}
		break
	}
	return directors, nil
}

// isOneFile reports whether there is one text, maybe given for each host, and no director has a name.
func isOneFile(inputs []Input, texts [][]byte) bool {
	for i, in := range inputs {
		if in.Director != "" || !bytes.Equal(texts[i], texts[0]) {
			return false
		}
	}
	return true
}

// readDirector reads the configuration of one director with a new lineReader.
func readDirector(all *index, known vocabulary[*director], name string, in Input, text []byte, r *lineReader) (*director, error) {
	if err := r.read(in.File, text); err != nil {
		return nil, err
	}

	file := shownName(in.File)
	var passwords scriptPasswords
	host := r.tree.host()
	top, odd := parse(r.lines, func(s *statement) scriptPasswords {
		if r.include == nil {
			return nil
		}
		found := traceStatement(host, s)
		passwords.add(found)
		return found
	})
	if err := rejectForeign(file, r, top, known); err != nil {
		return nil, err
	}

	d := &director{name: name, file: file, tree: r.tree, passwords: passwords, globals: newGlobals()}
	d.remarks = append(r.remarks, odd...)
	known.read(all, d, top)
	if len(d.instances) > maxInstances {
		return nil, fmt.Errorf("%s has %d instances: convert at most %d", file, len(d.instances), maxInstances)
	}

	d.completeSync()
	d.completeVRRP()
	d.checkPasswords(text, r.include)
	d.completeIPVS()
	d.completeMails()
	d.completeUser(in.ScriptUser)
	d.remarks = append(d.remarks, d.globals.remarks...)
	return d, nil
}

// completeSync resolves the connection sync settings, which an instance can also specify.
func (d *director) completeSync() {
	g := d.globals
	for _, v := range d.instances {
		if v.sync == nil {
			continue
		}
		if g.sync != nil {
			ignored := v.todo
			if g.settings.ConnectionSync.Interface == v.sync.word(1) {
				ignored = v.note
			}
			ignored(v.sync, "keepalived ignores it: an lvs_sync_daemon is already defined")
			continue
		}

		sync := spec.DefaultConnectionSync()
		sync.Interface = v.sync.word(1)
		g.sync = v.sync
		g.follow = v.name
		g.settings.ConnectionSync = &sync
	}
	if g.sync == nil {
		return
	}

	i := slices.IndexFunc(d.instances, func(v *instance) bool { return v.name == g.follow })
	switch {
	case i >= 0 && g.syncID == nil:
		g.syncID = &d.instances[i].VirtualRouterID
	case i < 0 && g.follow != "":
		g.todo(g.sync, "there is no instance %q: both sync daemons always run", g.follow)
		g.follow = ""
	}
	if g.syncID != nil {
		g.settings.ConnectionSync.SyncID = *g.syncID
	}
}

// completeMails adds remarks about email alerts if keepalived is configured to send any.
func (d *director) completeMails() {
	g := d.globals
	var hasRecipient, hasServer bool
	for _, s := range g.mails {
		switch s.words[0] {
		case "smtp_server":
			hasServer = true
		case "notification_email":
			// Many files keep the firewall.loc recipients from keepalived's sample.
			hasRecipient = slices.ContainsFunc(s.body, func(one *statement) bool {
				return strings.Contains(one.words[0], "@") && !strings.Contains(one.words[0], "@firewall.loc")
			})
		}
	}

	sends := hasRecipient && hasServer
	alerts := len(d.services) > 0 // real server alerts are on by default
	each := func(r remarks) {
		alerts = alerts || slices.ContainsFunc(r, func(x Remark) bool { return x.Detail == noEmail })
		if !sends {
			r.withoutMails()
		}
	}

	each(g.remarks)
	each(d.remarks)
	for _, v := range d.instances {
		each(v.remarks)
	}
	for _, v := range d.services {
		each(v.remarks)
	}

	for _, s := range g.mails {
		switch {
		case s.words[0] == "router_id":
			g.idle(s, "a director's name is in the provider's configuration")
		case sends && alerts && s.words[0] == "notification_email":
			g.todo(s, noEmail)
		default:
			g.idle(s, "no mail is sent")
		}
	}
}

// completeUser applies script_user, or else the host's default user, to the programs that specify no user.
func (d *director) completeUser(user string) {
	s := d.globals.user
	if s != nil && len(s.words) > 1 {
		user = userOf(d.globals, s, s.words[1:])
	}

	each := func(u *uses) {
		for i, one := range u.programs {
			if one.user == "" && !one.asRoot {
				u.programs[i].user, u.programs[i].byDefault = user, s
			}
		}
	}

	for _, v := range d.scripts {
		each(&v.uses)
		each(&v.replaced)
	}
	for _, v := range d.instances {
		each(&v.uses)
	}
	for _, v := range d.services {
		each(&v.uses)
	}
}
