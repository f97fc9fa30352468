package keepalived

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// configuration is the merged configuration of all directors.
type configuration struct {
	directors []*director
	remarks
	routers  []*router
	services []*mergedService
	scripts  []*checkScript
	settings *spec.IPVSSettings
	syncOn   map[string]string // interface of connection sync, by director
	follow   string
	at       *statement // of the settings
	granted  []*grant
	files    []string // that check scripts track
	// scriptLabels has the resource name of each script.
	scriptLabels map[string]string
	// recommends is set if the recommended settings are added.
	recommends bool
}

func newConfiguration(directors []*director) *configuration {
	c := &configuration{directors: directors}
	c.scripts = checkScripts(directors)
	c.routers = routers(directors)
	c.services = mergeServices(directors)
	c.mergeSettings()
	for _, d := range directors {
		c.remarks = append(c.remarks, d.remarks...)
	}

	c.validate()
	c.dropUntracked()
	c.checkFollowed()
	c.checkBorrowedCommands()
	c.checkRoleScripts()
	c.granted = c.grants()
	c.files = c.trackedFiles()
	c.name()
	return c
}

// name assigns a resource name to each object.
func (c *configuration) name() {
	var names, routers, scripts, services namespace
	for _, r := range c.routers {
		name := names.unique(objectName(r.name))
		if name != r.name && r.seesName() {
			r.todo(r.at, "its name is %s here, and programs receive that name: update any that compare it", name)
		}
		r.name = name
		r.label = routers.unique(label(name))
	}

	c.scriptLabels = map[string]string{}
	for _, s := range c.scripts {
		s.label = scripts.unique(label(s.name))
		c.scriptLabels[s.name] = s.label
	}

	for _, b := range c.services {
		b.label = services.unique(label(b.name))
	}
}

// seesName reports whether a program receives the instance's name.
func (r *router) seesName() bool {
	for _, hook := range r.Notify {
		if hook.Style != spec.HookEvent {
			return true
		}
	}
	return false
}

// mergeSettings merges the IPVS settings of all directors.
func (c *configuration) mergeSettings() {
	c.syncOn = map[string]string{}
	for _, d := range c.directors {
		g := d.globals
		if g.settings.ConnectionSync == nil && g.settings.Timeouts == nil {
			continue
		}
		if c.settings == nil {
			c.settings = &spec.IPVSSettings{}
			c.at = g.timeouts
		}

		if sync := g.settings.ConnectionSync; sync != nil {
			c.syncOn[d.name] = sync.Interface
			if c.settings.ConnectionSync == nil {
				c.settings.ConnectionSync = sync
				c.follow = g.follow
				c.at = g.sync
			}

			first, own := *c.settings.ConnectionSync, *sync
			own.Interface = first.Interface
			if own != first {
				d.todo(g.sync, "%s has different connection sync parameters: those of the first director apply to all", d.name)
			}
		}

		if t := g.settings.Timeouts; t != nil && !spec.Equal(t, c.settings.Timeouts) {
			if c.settings.Timeouts == nil {
				c.settings.Timeouts = t
			} else {
				d.todo(g.timeouts, "they differ: those of the first director apply to all")
			}
		}
	}

	if c.settings != nil {
		for _, d := range c.directors {
			if c.settings.ConnectionSync != nil && c.syncOn[d.name] == "" {
				c.todo(c.at, "%s has no connection sync, but other directors do: it is enabled for all", d.name)
			}
		}
	}
}

// followedRouter returns the instance that connection sync follows, or nil.
func (c *configuration) followedRouter() *router {
	for _, r := range c.routers {
		if slices.ContainsFunc(r.members, func(m member) bool { return m.name == c.follow }) {
			return r
		}
	}
	return nil
}

func (c *configuration) checkFollowed() {
	if c.settings != nil && c.follow != "" && c.followedRouter() == nil {
		c.differ(c.at, "the instance %q is not converted, so both sync daemons always run", c.follow)
	}
}

// dropUntracked drops the scripts of omitted instances.
func (c *configuration) dropUntracked() {
	c.scripts = slices.DeleteFunc(c.scripts, func(s *checkScript) bool {
		tracksIt := func(r *router) bool {
			_, tracks := r.TrackScripts[s.name]
			return tracks
		}
		if s.at == nil || slices.ContainsFunc(c.routers, tracksIt) {
			return false
		}

		s.remarks = nil
		s.add(s.at, s.at.shown(true), false, "omitted with the instance that tracks it")
		c.remarks = append(c.remarks, s.remarks...)
		return true
	})
}

// on returns the instance as a director will have it.
func (r *router) on(m member) spec.VRRPInstance {
	v := r.VRRPInstance
	v.Interface, v.Priority = m.Interface, m.Priority
	v.Notify = r.hooksOn(m)
	v.UnicastSource = netip.Addr{}
	v.UnicastPeers = nil
	if r.unicasts() {
		v.UnicastSource = m.UnicastSource
		for _, other := range r.members {
			if other.director != m.director && other.UnicastSource.IsValid() {
				v.UnicastPeers = append(v.UnicastPeers, other.UnicastSource)
			}
		}
		v.UnicastPeers = append(v.UnicastPeers, r.others...)
	}
	return v
}

func (r *router) unicasts() bool {
	return slices.ContainsFunc(r.members, func(m member) bool { return len(m.UnicastPeers) > 0 })
}

// result renders the output files.
func (c *configuration) result() *Result {
	w := &writer{defaults: newDefaults(), c: c, dir: commonDir(c.directors)}
	w.write()
	result := &Result{Main: w.main(), Variables: w.variables(), Programs: programsFile(c.granted, c.files), Remarks: w.all.sorted()}
	result.Directors, result.Gains, result.passwords = c.directorNames(), c.gains(), w.passwords.traced
	return result
}

func (c *configuration) directorNames() (names []string) {
	for _, d := range c.directors {
		names = append(names, d.name)
	}
	return names
}

// joinNames joins names into an English list.
func joinNames(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return fmt.Sprintf("%s and %s", strings.Join(names[:len(names)-1], ", "), names[len(names)-1])
}
