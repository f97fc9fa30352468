package keepalived

import (
	"net/netip"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// inParallel splits the services, of which there may be thousands, among all CPUs, and waits for the work to finish.
func inParallel(all []*mergedService, work func(part int, some []*mergedService)) {
	var working sync.WaitGroup
	size := len(all)/runtime.GOMAXPROCS(0) + 1
	for i, some := range slices.Collect(slices.Chunk(all, size)) {
		working.Go(func() { work(i, some) })
	}
	working.Wait()
}

// services writes the virtual servers with their real servers.
func (w *writer) services() {
	parts := make([]writer, runtime.GOMAXPROCS(0))
	inParallel(w.c.services, func(i int, some []*mergedService) {
		part := &parts[i]
		*part = writer{defaults: w.defaults, c: w.c, dir: w.dir, passwords: w.passwords}
		part.text.Grow(600 * len(some))
		for _, b := range some {
			part.service(b)
		}
	})

	for i := range parts {
		w.parts = append(w.parts, parts[i].text.String())
		w.all = append(w.all, parts[i].all...)
	}
}

func (w *writer) service(b *mergedService) {
	follows := w.c.followed(b)
	if follows != nil {
		b.note(b.at, "only the active director has it: keepalived also has it on the backup, which sends some connections back")
	}
	w.comment(b.at, b.remarks)

	fields := w.serviceFields(b)
	if follows != nil {
		fields.set("follow", expression("lvs_vrrp_instance."+follows.label+".name"))
	}
	onSomeDirectors := len(b.directors) < len(w.c.directors)
	if onSomeDirectors {
		fields.set("directors", listOf(b.directors))
	}
	w.resource("lvs_virtual_server", b.label, fields)

	if len(b.servers) == 0 {
		return
	}
	servers := w.servers(b)
	if onSomeDirectors {
		servers.set("directors", expression("lvs_virtual_server."+b.label+".directors"))
	}
	w.resource("lvs_real_server", b.label, servers)
}

// serviceFields returns the fields of a virtual server. Most differ from the previous one only in name and address.
func (w *writer) serviceFields(b *mergedService) object {
	v := b.VirtualServer
	fields := object{{"name", b.name}}
	if v.Address.IsValid() {
		fields = append(fields, field{"address", v.Address.String()})
	}
	if v.Port != 0 {
		fields = append(fields, field{"port", numeral(itoa(v.Port))})
	}

	v.Address, v.Port = netip.Addr{}, 0
	if w.last.fields == nil || !reflect.DeepEqual(v, w.last.of) {
		w.last.of = v
		w.last.fields = w.without(fieldsOf(v), w.defaults["lvs_virtual_server"])
		w.referToScript(w.last.fields)

		if v.FailOpen != nil {
			w.last.fields.set("fail_open", object{{"enabled", v.FailOpen.IsOn()}})
		}
		if !v.Recommended {
			w.last.fields.set("scheduler", v.Scheduler) // its default is then another one
			w.last.fields.set("recommended", false)
		}
	}
	return append(fields, w.last.fields...)
}

// referToScript replaces a check script's name with a reference to its resource.
func (w *writer) referToScript(fields object) {
	check, _ := fields.get("health_check").(object)
	script, has := check.get("script").(object)
	if !has {
		return
	}
	name, _ := script.get("name").(string)
	script.set("name", expression(strings.Trim(w.scriptName(name), "()")))
}

// servers writes the real servers of a service as one resource. Common fields are written once.
func (w *writer) servers(b *mergedService) object {
	usual := w.defaults["lvs_real_server"]
	rows := make([]object, len(b.servers))
	var names []string
	addresses := map[string]bool{}
	for i, r := range b.servers {
		own := w.serverFields(r.RealServer, usual)
		rows[i] = append(object{{"address", r.address.String()}, {"port", numeral(itoa(r.port))}}, own...)
		addresses[r.address.String()] = true
		for _, f := range rows[i] {
			if !slices.Contains(names, f.name) {
				names = append(names, f.name)
			}
		}
	}

	fields := object{{"virtual_server", expression("lvs_virtual_server." + b.label + ".name")}}
	var differ []string
	for _, name := range names {
		first := rows[0].get(name)
		if len(rows) > 1 && slices.ContainsFunc(rows, func(o object) bool { return !equalValues(o.get(name), first) }) {
			differ = append(differ, name)
			fields.set(name, expression("each.value."+name))
			continue
		}
		fields.set(name, first)
	}
	if len(rows) == 1 {
		return fields
	}

	byAddress := len(addresses) == len(rows)
	if byAddress {
		fields.set("address", expression("each.key"))
		differ = slices.DeleteFunc(differ, func(name string) bool { return name == "address" })
	}

	oneScalarDiffers := len(differ) == 1 && differ[0] != "health_check" && differ[0] != "tunnel"
	var each any
	switch {
	case byAddress && len(differ) == 0:
		list := make([]any, len(rows))
		for i, row := range rows {
			list[i] = row.get("address")
		}
		var set strings.Builder
		set.WriteString("toset(")
		writeValue(&set, list, "  ", 20)
		set.WriteString(")")
		each = expression(set.String())
	case byAddress && oneScalarDiffers:
		fields.set(differ[0], expression("each.value"))
		all := object{}
		for _, row := range rows {
			all = append(all, field{row.get("address").(string), orDefault(row.get(differ[0]), usual.get(differ[0]))})
		}
		each = all
	default:
		all := object{}
		for i, row := range rows {
			own := object{}
			for _, name := range differ {
				own = append(own, field{name, orDefault(row.get(name), usual.get(name))})
			}
			name := b.servers[i].key().String()
			if byAddress {
				name = b.servers[i].address.String()
			}
			all = append(all, field{name, own})
		}
		each = all
	}
	return append(object{{"for_each", each}}, fields...)
}

// serverFields returns the fields of a real server other than its address. Most servers have only a weight.
func (w *writer) serverFields(r spec.RealServer, usual object) object {
	plain := r
	plain.Weight = 1
	if plain == spec.DefaultRealServer() {
		if r.Weight == 1 {
			return nil
		}
		return object{{"weight", numeral(itoa(r.Weight))}}
	}
	own := w.without(fieldsOf(r), usual)
	w.referToScript(own)
	return own
}

func orDefault(value, usual any) any {
	if value == nil {
		return usual
	}
	return value
}
