package edit

import (
	"regexp"
	"slices"
	"strings"
)

// Class is what an edit is expected to do.
type Class string

// The classes. Only a right edit stays in the configuration: the others are followed by an apply without them.
const (
	Right   Class = "right"   // the apply succeeds and costs no traffic
	Mistake Class = "mistake" // it would stop a service, so the apply fails and costs no traffic
	Slip    Class = "slip"    // a mistake that leaves the service served: the apply may succeed, and costs no traffic
	Request Class = "request" // it explicitly stops a service: the plan warns and the apply succeeds
)

// edit is one change that an operator makes to a configuration.
type edit struct {
	name   string
	family string // families are drawn equally often, whatever their size
	class  Class
	prefix string // of relative paths
	path   string // of the attribute that the edit generates; empty for an edit of several resources
	forced bool   // a protocol may force an interruption
	// witnessed is set for a mistake that only traffic shows. It needs a second director, and so a step without faults.
	witnessed bool

	conditions []func(Config) bool
	// Preparations get an apply of their own. In a pair, the resets of both edits precede the changes of both.
	preparations, resets, changes []func(Config)
}

type option func(*edit)

// when restricts an edit to some configurations.
func when(condition func(Config) bool) option {
	return func(e *edit) { e.conditions = append(e.conditions, condition) }
}

// on restricts an edit to some topologies.
func on(topologies ...Topology) option {
	return when(func(c Config) bool { return slices.Contains(topologies, c.layout.Topology) })
}

// prepared adds an idempotent change that is applied before the edit.
func prepared(change func(Config)) option {
	return func(e *edit) { e.preparations = append(e.preparations, change) }
}

// given is prepared for assignments.
func given(assignments string) option {
	return func(e *edit) { prepared(assigner(e.prefix, assignments))(e) }
}

// does adds a change to the edit's own apply.
func does(change func(Config)) option { return func(e *edit) { e.changes = append(e.changes, change) } }

// with is does for assignments.
func with(assignments string) option {
	return func(e *edit) { does(assigner(e.prefix, assignments))(e) }
}

// resetting removes what earlier edits left in the way.
func resetting(change func(Config)) option {
	return func(e *edit) { e.resets = append(e.resets, change) }
}

// tagged distinguishes edits that assign the same value.
func tagged(tag string) option { return func(e *edit) { e.name += "," + tag } }

// generates names the attribute that an edit changes indirectly.
func generates(path string) option { return func(e *edit) { e.path = path } }

func family(name string) option { return func(e *edit) { e.family = name } }

func forced(e *edit) { e.forced = true }

func witnessed(e *edit) { e.witnessed, e.forced = true, true }

func assigner(prefix, assignments string) func(Config) {
	return func(c Config) { c.assign(prefix, assignments) }
}

// Common conditions.
var (
	onVRRP    = on(Single, Pair, MasterMaster, Trio, Proxy, ProxyTrio, Database, DatabaseTrio)
	onPairs   = on(Pair, MasterMaster, Proxy)
	ungrouped = when(func(c Config) bool { return !c.grouped() })
)

// scope declares edits that share a path prefix and options.
type scope struct {
	catalog *[]edit
	options []option
}

// in returns a scope for a resource or nested attribute.
func (s scope) in(path string, options ...option) scope {
	return s.and(func(e *edit) { e.prefix = strings.TrimPrefix(e.prefix+"."+path, ".") }).and(options...)
}

// and returns a scope with more options.
func (s scope) and(options ...option) scope {
	return scope{s.catalog, slices.Concat(s.options, options)}
}

// right declares one right edit for each of the assignments.
func (s scope) right(assignments string, options ...option) { s.each(Right, assignments, options...) }

// wrong declares one mistake for each of the assignments.
func (s scope) wrong(assignments string, options ...option) { s.each(Mistake, assignments, options...) }

var (
	computedKey = regexp.MustCompile(`\.\([^)]*\)`)
	punctuation = regexp.MustCompile(`[^\w./-]+`)
)

func (s scope) each(class Class, assignments string, options ...option) {
	for assignment := range strings.SplitSeq(assignments, ";") {
		attribute, value, _ := strings.Cut(strings.TrimSpace(assignment), "=")
		s.and(options...).add(class, "", with(assignment), func(e *edit) {
			e.path = e.prefix + "." + attribute
			segments := strings.SplitN(computedKey.ReplaceAllString(e.path, ""), ".", 3)
			e.name = segments[0] + "." + segments[2] + "=" + strings.Trim(punctuation.ReplaceAllString(value, "_"), "_") + e.name
		})
	}
}

// add declares an edit that consists of its options.
func (s scope) add(class Class, name string, options ...option) {
	e := edit{name: name, class: class}
	for _, apply := range slices.Concat(s.options, options) {
		apply(&e)
	}
	*s.catalog = append(*s.catalog, e)
}

// catalog lists all edits. A test compares it with the provider's schema.
var catalog = func() (all []edit) {
	for _, declare := range []func(scope){
		serviceEdits, serverEdits, checkEdits, scriptEdits, vrrpEdits, settingsEdits, anycastEdits, peerEdits, migrationEdits,
		nftablesEdits, clientsEdits, resourceEdits, discoveryEdits, cutoverEdits,
	} {
		declare(scope{catalog: &all})
	}
	return all
}()

// List returns the class and name of each edit, one per line.
func List() string {
	var text strings.Builder
	for _, e := range catalog {
		text.WriteString(string(e.class) + "\t" + e.name + "\n")
	}
	return text.String()
}
