package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// writer writes a configuration in HCL.
type writer struct {
	defaults
	c    *configuration
	all  remarks
	text strings.Builder
	// parts follow the text.
	parts    []string
	declared []variable
	// passwords is complete before the first resource is written.
	passwords passwordVariables
	// dir is the common directory of all input files. Comments omit it from file names.
	dir string
	// last caches the fields of the previous virtual server, except its address and port.
	last struct {
		of     spec.VirtualServer
		fields object
	}
}

// variable is a Terraform input variable.
type variable struct {
	name, description string
	// secret is for a write-only attribute, and sensitive for one that Terraform stores.
	secret, sensitive bool
}

func (w *writer) write() {
	w.declarePasswords()
	w.comment(nil, w.c.remarks)
	if len(w.c.remarks) > 0 {
		w.text.WriteString("\n")
	}

	w.settings()
	for _, s := range w.c.scripts {
		w.script(s)
	}
	for _, r := range w.c.routers {
		w.router(r)
	}
	w.services()
}

// main returns the configuration without its variables.
func (w *writer) main() string {
	head := "# The configuration of keepalived on " + joinNames(w.c.directorNames()) + ", written by lvs-agent convert.\n"
	if w.all.hasTODO() {
		head += "# Lines that need review are marked TODO.\n"
	}
	head += `
terraform {
  required_version = ">= 1.11"
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}

# The token of the agents is in the environment variable LVS_TOKEN.
provider "lvs" {
  directors    = { for name, endpoint in var.endpoints : name => { endpoint = endpoint } }
  ca_cert_file = var.ca_cert_file
}

`
	text := strings.Join(append([]string{head, w.text.String()}, w.parts...), "")
	return text[:len(strings.TrimRight(text, "\n"))+1]
}

// variables returns the variable declarations.
func (w *writer) variables() string {
	var b strings.Builder
	var example []string
	for i, d := range w.c.directors {
		example = append(example, fmt.Sprintf("%s = %q", d.name, fmt.Sprintf("https://192.0.2.%d:8443", 11+i)))
	}
	fmt.Fprintf(&b, `variable "endpoints" {
  description = %s
  type = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type = string
  default = null
}
`, quote("Where the agent of each director listens, such as { "+strings.Join(example, ", ")+" }."))

	if w.c.recommends {
		b.WriteString(migratingVariable)
	}
	for _, v := range w.declared {
		fmt.Fprintf(&b, "\nvariable %q {\n  description = %s\n  type = string\n", v.name, quote(v.description))
		if v.secret || v.sensitive {
			b.WriteString("  sensitive = true\n")
		}
		if v.secret {
			b.WriteString("  ephemeral = true\n")
		}
		b.WriteString("}\n")
	}
	return string(hclwrite.Format([]byte(b.String())))
}

// declare declares a variable if it is new, and returns a reference to it.
func (w *writer) declare(v variable) expression {
	if !slices.ContainsFunc(w.declared, func(o variable) bool { return o.name == v.name }) {
		w.declared = append(w.declared, v)
	}
	return expression("var." + v.name)
}

// comment writes remarks above a block, with the statement that it comes from, unless that is nil.
func (w *writer) comment(of *statement, about remarks) {
	file := ""
	if of != nil {
		file = of.at.file
		w.text.WriteString("# " + strings.Join(masked(of.words), " ") + " (" + w.place(of.at) + ")\n")
	}

	about = about.sorted()
	w.all = append(w.all, about...)
	for _, part := range []struct {
		todo bool
		mark string // prefix of the generated comment
	}{{true, "TODO "}, {false, ""}} {
		for _, r := range w.groupRemarks(about, "", func(r Remark) bool { return r.Look == part.todo && !r.idle }) {
			text := r.String()
			if of != nil && r.File == w.place(of.at) && r.Text == of.shown(false) { // already printed above
				text = r.Detail
			}
			wrap(&w.text, part.mark+text)
		}
	}

	var idle []string
	for _, r := range w.groupRemarks(about, file, func(r Remark) bool { return r.idle }) {
		idle = append(idle, r.Text+" ("+r.File+")")
	}
	if idle != nil {
		wrap(&w.text, "Not needed here: "+strings.Join(idle, ", "))
	}
}

// groupRemarks returns the remarks of one kind. It merges identical remarks and lists their positions in File, omitting the file
// name known.
func (w *writer) groupRemarks(all remarks, known string, kind func(Remark) bool) remarks {
	type remarkKey struct{ text, detail string }
	var one remarks
	var at []places
	index := map[remarkKey]int{}

	for _, r := range all {
		if !kind(r) {
			continue
		}
		key := remarkKey{r.Text, r.Detail}
		if r.idle {
			key.detail = ""
		}

		i, exists := index[key]
		if !exists {
			i = len(one)
			index[key] = i
			one = append(one, r)
			at = append(at, places{known: known})
		}
		at[i].add(w, position{r.File, r.Line})
	}

	for i := range one {
		one[i].File, one[i].Line = at[i].String(), 0
	}
	return one
}

// places lists the lines that a remark applies to.
type places struct {
	known, last string // files
	list        []string
	more        int
}

// maxPlaces is how many lines a remark names.
const maxPlaces = 20

func (p *places) add(w *writer, at position) {
	switch {
	case len(p.list) == maxPlaces:
		p.more++
	case at.file == p.last:
		p.list = append(p.list, itoa(at.line))
	case at.file == p.known:
		p.list = append(p.list, "line "+itoa(at.line))
	default:
		p.list = append(p.list, w.place(at))
	}
	p.last = at.file
}

func (p *places) String() string {
	text := strings.Join(p.list, ", ")
	if p.more > 0 {
		text += " and " + itoa(p.more) + " more"
	}
	return text
}

// place formats a position in its shortest unambiguous form.
func (w *writer) place(p position) string {
	p.file = strings.TrimPrefix(p.file, w.dir)
	return p.String()
}

// commonDir returns the common directory of all directors' files with a trailing slash, or "".
func commonDir(directors []*director) string {
	common := ""
	for i, d := range directors {
		dir := d.file[:strings.LastIndex(d.file, "/")+1]
		if i == 0 {
			common = dir
		}
		for !strings.HasPrefix(dir, common) {
			common = common[:strings.LastIndex(strings.TrimSuffix(common, "/"), "/")+1]
		}
	}
	return common
}

// wrap writes a comment on lines of at most 120 columns.
func wrap(b *strings.Builder, text string) {
	line := "#"
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > 120 && len(line) > 4 {
			b.WriteString(line + "\n")
			line = "#  "
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}

func (w *writer) resource(kind, label string, fields object) {
	fmt.Fprintf(&w.text, "resource %q %q {\n", kind, label)
	writeFields(&w.text, w.passwords.substitute(fields), "  ")
	w.text.WriteString("}\n\n")
}

func (w *writer) settings() {
	if w.c.settings == nil {
		return
	}

	fields := w.without(fieldsOf(w.c.settings), nil)
	if sync, has := fields.get("connection_sync").(object); has {
		if r := w.c.followedRouter(); r != nil {
			sync.set("follow", expression("lvs_vrrp_instance."+r.label+".name"))
		}
		others := object{}
		for _, d := range w.c.directors {
			if on := w.c.syncOn[d.name]; on != "" && on != w.c.settings.ConnectionSync.Interface {
				others = append(others, field{d.name, on})
			}
		}
		if len(others) > 0 {
			sync.set("interfaces", others)
		}
		fields.set("connection_sync", sync)
	}

	fields.rename("timeouts", "connection_timeouts")
	w.resource("lvs_ipvs_settings", "all", fields)
}

func (w *writer) script(s *checkScript) {
	w.comment(s.at, s.remarks)
	usual := spec.DefaultCheckScript()
	usual.Timeout = s.Interval
	fields := append(object{{"name", s.name}}, w.without(fieldsOf(s.CheckScript), fieldsOf(usual))...)
	w.resource("lvs_check_script", s.label, s.commands.addTo(fields, w.c.directorNames()))
}

func (w *writer) router(r *router) {
	w.comment(r.at, r.remarks)

	fields := append(object{{"name", r.name}}, w.without(fieldsOf(r.VRRPInstance), w.defaults["lvs_vrrp_instance"])...)
	for _, name := range []string{"priority", "unicast_source", "unicast_peers"} {
		fields.remove(name)
	}

	if len(r.VirtualAddresses) == 0 {
		fields.set("virtual_addresses", []any{})
	}
	if list, all := sameField(fields.get("excluded_addresses"), "address"); all && len(list) > 3 {
		var b strings.Builder
		b.WriteString("[for address in ")
		writeValue(&b, list, "  ", 40)
		b.WriteString(" : { address = address }]")
		fields.set("excluded_addresses", expression(b.String()))
	}

	if r.AuthPass != "" {
		fields.remove("auth_pass_version")
		fields.set("auth_pass_wo", w.password(r))
		fields.set("auth_pass_wo_version", numeral("1"))
	}
	if r.AuthHMAC != nil {
		fields.set("auth_hmac", w.hmac(r))
	}

	if tracks, has := fields.get("track_scripts").(object); has {
		for i, f := range tracks {
			tracks[i].name = w.scriptName(f.name)
		}
	}
	if hooks, has := fields.get("notify").(object); has {
		for i, f := range hooks {
			hooks[i].value = r.hookCommands(f.name).addTo(f.value.(object), r.directorNames())
		}
	}
	if r.unicasts() {
		fields.set("unicast", true)
		if len(r.others) > 0 {
			fields.set("additional_unicast_peers", texts(r.others))
		}
	}

	fields = append(fields, r.recommended...)
	fields.set("members", w.members(r))
	if servers := w.serversOn(r); len(servers) > 0 {
		fields.set("depends_on", servers)
	}
	w.resource("lvs_vrrp_instance", r.label, fields)
}

// members returns the settings that are specific to each director.
func (w *writer) members(r *router) object {
	members := object{}
	for _, m := range r.members {
		own := object{{"priority", numeral(itoa(m.Priority))}}
		if m.Interface != r.Interface {
			own.set("interface", m.Interface)
		}
		if r.unicasts() {
			own.set("unicast_address", w.unicastAddress(m))
		}
		members = append(members, field{m.director, own})
	}
	return members
}

// sameField returns the values of a list's objects, if they have only this field.
func sameField(value any, name string) (values []any, all bool) {
	list, _ := value.([]any)
	for _, one := range list {
		if o, _ := one.(object); len(o) != 1 || o[0].name != name {
			return nil, false
		}
		values = append(values, one.(object)[0].value)
	}
	return values, list != nil
}

func texts[T fmt.Stringer](list []T) []any {
	all := make([]any, len(list))
	for i, one := range list {
		all[i] = one.String()
	}
	return all
}

// password declares a variable for a password. Instances with the same one share a variable.
func (w *writer) password(r *router) expression {
	name := "auth_pass"
	hasAnotherPassword := func(other *router) bool { return other.AuthPass != "" && other.AuthPass != r.AuthPass }
	if slices.ContainsFunc(w.c.routers, hasAnotherPassword) {
		name = r.label + "_auth_pass"
	}

	description := "auth_pass of keepalived.conf"
	if password := r.members[0].password; password != nil {
		description = "auth_pass in " + w.place(password.at)
		if len(password.word(1)) > spec.MaxAuthPass {
			description = fmt.Sprintf("The first %d bytes of auth_pass in %s", spec.MaxAuthPass, w.place(password.at))
		}
	}
	return w.declare(variable{name: name, description: description + ".", secret: true})
}

// unicastAddress returns where a member sends its adverts from. keepalived may leave that to the kernel.
func (w *writer) unicastAddress(m member) any {
	if m.UnicastSource.IsValid() {
		return m.UnicastSource.String()
	}
	return w.declare(variable{
		name:        label(m.director) + "_" + label(objectName(m.Interface)) + "_unicast_address",
		description: fmt.Sprintf("Source address for the adverts of %s on %s: keepalived.conf has no unicast_src_ip.", m.director, m.Interface),
	})
}

// serversOn returns the real servers behind an instance's addresses. The instance depends on them, unless their service
// follows the instance, which must then be created first.
func (w *writer) serversOn(r *router) []any {
	var all []any
	for _, b := range w.c.services {
		if r.carries(b.Address) && len(b.servers) > 0 && w.c.followed(b) == nil {
			all = append(all, expression("lvs_real_server."+b.label))
		}
	}
	return all
}

// scriptName refers to a check script as a key.
func (w *writer) scriptName(name string) string {
	if label, exists := w.c.scriptLabels[name]; exists {
		return "(lvs_check_script." + label + ".name)"
	}
	return name
}
