package spelling

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
)

type attributes = map[string]tftypes.Type

func schemaOf(all attributes) *tfprotov6.Schema {
	block := &tfprotov6.SchemaBlock{}
	for name, of := range all {
		block.Attributes = append(block.Attributes, &tfprotov6.SchemaAttribute{Name: name, Type: of})
	}
	return &tfprotov6.Schema{Block: block}
}

func object(all attributes) tftypes.Type { return tftypes.Object{AttributeTypes: all} }

var schemas = &tfprotov6.GetProviderSchemaResponse{
	Provider: schemaOf(attributes{"directors": tftypes.Map{ElementType: object(attributes{"endpoint": tftypes.String})}}),
	ResourceSchemas: map[string]*tfprotov6.Schema{"lvs_service": schemaOf(attributes{
		"name": tftypes.String,
		"check": object(attributes{
			"interval": tftypes.String,
			"tcp":      object(attributes{"port": tftypes.Number}),
			"http": object(attributes{
				"path": tftypes.String, "port": tftypes.Number, "headers": tftypes.Map{ElementType: tftypes.String},
			}),
		}),
		"members": tftypes.Map{ElementType: object(attributes{"priority": tftypes.Number})},
		"routes":  tftypes.List{ElementType: object(attributes{"gateway": tftypes.String})},
		"servers": tftypes.DynamicPseudoType,
	})},
}

const (
	required = "terraform {\n required_providers { lvs = { source = \"lvs-director/lvs\" } }\n}\n"
	manifest = `{"Modules": [{"Key": "", "Dir": "."}, {"Key": "m", "Dir": "m"}, {"Key": "other", "Dir": "m"},
		{"Key": "m.inner", "Dir": ".terraform/modules/m.inner"}]}`

	typo    = `{ http = { pth = "/" } }`
	correct = `{ http = { path = "/" } }`
	typed   = `type = object({ http = optional(object({ path = optional(string) })) })`
)

// tree has the text of each file by its path.
type tree map[string]string

// write adds the provider's source to each directory, and a manifest.
func (files tree) write(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	put := func(path, text string) {
		path = filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	put(".terraform/modules/modules.json", manifest)
	for path := range files {
		put(filepath.Join(filepath.Dir(path), "versions.tf"), required)
	}
	for path, text := range files {
		put(path, text)
	}
	return dir
}

func service(arguments ...string) string {
	return "resource \"lvs_service\" \"web\" {\n" + strings.Join(arguments, "\n") + "\n}\n"
}

func checking(expression string) string { return service("check = " + expression) }

func locals(values ...string) string { return "locals {\n" + strings.Join(values, "\n") + "\n}\n" }

func output(expression string) string { return "output \"o\" {\nvalue = " + expression + "\n}\n" }

func call(name, input string) string {
	return fmt.Sprintf("module %q {\nsource = \"./m\"\n%s\n}\n", name, input)
}

func variable(settings string) string { return "variable \"in\" {\n" + settings + "\n}\n" }

func wantNames(t *testing.T, files Files, want string) {
	t.Helper()
	var got []string
	for _, m := range Find(files, schemas) {
		got = append(got, m.name.text)
	}
	if strings.Join(got, " ") != want {
		t.Errorf("found %q, want %q", Find(files, schemas), want)
	}
}

func TestNamesAreFollowedThroughExpressions(t *testing.T) {
	t.Parallel()
	shared := locals(`c = { tcp = {}, team = "shop" }`) + checking("local.c")
	for name, c := range map[string]struct{ text, want string }{
		"correct":                {checking(`{ interval = "1s", http = { path = "/", headers = { Any = "x" } } }`), ""},
		"written in place":       {checking(`{ intrval = "1s", http = { "pth" = "/" } }`), "intrval pth"},
		"map and list":           {service(`members = { d1 = { prio = 1 } }`, `routes = [{ gateway = "a" }, { via = "b" }]`), "prio via"},
		"dynamic attribute":      {service(`servers = { a = { anything = 1 } }`), ""},
		"provider block":         {`provider "lvs" { directors = { d1 = { url = "x" } } }`, "url"},
		"conditional":            {checking(`var.on ? (` + typo + `) : { tcp = { prt = 1 } }`), "pth prt"},
		"for":                    {service(`members = { for n in var.names : n => { prio = 1 } if n != "" }`), "prio"},
		"merge and concat":       {service(`check = merge(var.c, `+typo+`)`, `routes = concat(var.r, [{ via = 1 }])`), "pth via"},
		"expanded arguments":     {service(`members = merge([for n in var.names : { (n) = { prio = 1 } }]...)`), "prio"},
		"replaced by merge":      {checking(`merge(` + typo + `, ` + correct + `)`), ""},
		"merged with a variable": {variable(typed) + checking(`merge(`+typo+`, var.in)`), "pth"},
		"computed key":           {checking(`{ (var.kind) = { pth = "/" } }`), ""},
		"decoded":                {checking(`jsondecode("{\"newer\": true}")`), ""},
		"other function":         {checking(`transform(` + typo + `)`), ""},
		"no arguments":           {checking(`merge(try(), lookup())`), ""},
		"other resource":         {`resource "aws_lb" "web" { check = ` + typo + ` }`, ""},
		"root variable":          {variable("default = "+typo) + checking("var.in"), ""},
		"byte order mark":        {"\ufeff" + strings.ReplaceAll(checking(typo), "\n", "\r\n"), "pth"},
		"local":                  {locals("a = local.b.c", "b = { c = "+typo+", other = { x = 1 } }") + checking(`local.a`), "pth"},
		"local used twice":       {locals("c = "+typo) + checking("local.c") + strings.Replace(checking("local.c"), "web", "b", 1), "pth"},
		"unrelated local":        {locals("c = "+typo) + checking(correct), ""},
		"cycle":                  {locals("a = local.b", "b = local.a") + checking("local.a"), ""},
		"compared with null":     {locals("c = "+typo) + checking("local.c == null ? null : local.c"), "pth"},
		"value as a fallback":    {locals("a = { c = "+typo+" }") + checking(`try(lookup(local.a, "c", null), local.a)`), ""},
		"try":                    {locals("a = { c = "+typo+" }") + checking(`try(lookup(local.a, "c", null), null)`), "pth"},
		"computed index":         {locals("a = { x = "+typo+", y = "+correct+" }") + checking("local.a[var.kind]"), ""},
		"for_each":               {locals("a = { x = { n = 1, c = "+typo+" } }") + service("for_each = local.a", "check = each.value.c"), "pth"},
		"filtered collection":    {locals("a = { x = { ttl = 1 } }") + service("members = { for k, v in local.a : k => v if k != \"x\" }"), ""},
		"shadowed reference":     {locals("c = { ttl = 1 }") + service("routes = [for local in var.all : local.c]"), ""},

		"name without a reader":      {shared + output("local.c.tcp"), "team"},
		"name in an output":          {shared + output("local.c.team"), ""},
		"name in a template":         {shared + output(`"team ${local.c["team"]}"`), ""},
		"name in an unused local":    {shared + locals("team = local.c.team"), ""},
		"name in a nested block":     {shared + "resource \"a_b\" \"c\" {\ntags { team = local.c.team }\n}\n", ""},
		"name in a splat":            {shared + output("[local.c][*].team"), ""},
		"name in an iteration":       {shared + output("[for key, _ in local.c : key]"), ""},
		"whole value in an output":   {shared + output("local.c"), ""},
		"whole value in a function":  {shared + output("jsonencode(local.c)"), ""},
		"whole value in a module":    {shared + call("missing", "in = local.c"), ""},
		"name for another attribute": {locals(`p = { port = 1, path = "/" }`) + checking("{ tcp = local.p, http = local.p }"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantNames(t, Files{Dir: tree{"main.tf": c.text}.write(t)}, c.want)
		})
	}
}

func TestNamesAreFollowedIntoModules(t *testing.T) {
	t.Parallel()
	const services = `type = map(object({ name = string, check = optional(any) }))`
	eachService := variable(services) + service("for_each = var.in", "name = each.value.name", "check = each.value.check")
	for name, c := range map[string]struct{ root, module, want string }{
		"in the module":       {call("m", "") + call("other", ""), checking(typo), "pth"},
		"not called":          {"", checking(typo), ""},
		"untyped input":       {call("m", "in = "+typo), variable("") + checking("var.in"), "pth"},
		"typed input":         {call("m", "in = "+typo), variable(typed) + checking("var.in"), "pth"},
		"local as input":      {locals("c = "+typo) + call("m", "in = local.c"), variable("type = any") + checking("var.in"), "pth"},
		"default":             {call("m", ""), variable("default = "+typo) + checking("var.in"), "pth"},
		"replaced default":    {call("m", "in = "+correct), variable("default = "+typo) + checking("var.in"), ""},
		"unrelated variable":  {call("m", "in = "+typo), variable(typed) + checking(correct) + output("var.in"), ""},
		"read by the module":  {call("m", `in = { team = 1 }`), variable("") + checking("var.in") + output("var.in.team"), ""},
		"read by the caller":  {locals(`c = { team = 1 }`) + call("m", "in = local.c") + output("local.c.team"), variable(typed) + checking("var.in"), ""},
		"misspelled sibling":  {call("m", `in = { a = { name = "a", chek = {} } }`), eachService, "chek"},
		"unrelated sibling":   {call("m", `in = { a = { name = "a", owner = "shop" } }`), eachService, ""},
		"sibling that is set": {call("m", `in = { a = { name = "a", names = [] } }`), eachService, ""},
		"bare map type":       {call("m", "in = "+typo), variable("type = map") + checking("var.in"), "pth"},
		"type of a library":   {call("m", "in = { team = 1 }"), variable("type = symbols::lib::check()") + checking("merge(var.in, "+typo+")"), "pth"},
		"downloaded module":   {call("m", "in = "+typo), variable("") + call("inner", "in = var.in"), "pth"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := tree{"main.tf": c.root, "m/main.tf": c.module, ".terraform/modules/m.inner/main.tf": variable("") + checking("var.in")}
			wantNames(t, Files{Dir: files.write(t)}, c.want)
		})
	}
}

func TestNameThatATypeDropsIsAMistakeOnlyIfItCouldBeAnUnsetAttribute(t *testing.T) {
	t.Parallel()
	module := variable(`type = object({
		name = string, path = optional(string, "/"), port = optional(number), post = optional(list(number)), secret_wo = optional(string),
		headers = optional(map(string)), limit = optional(object({ rate = optional(number) })), extra = optional(any),
	})`) + checking("{ http = var.in }")
	declarations := locals("ports = [22, 80]", "base = { port = 80 }") + `
		variable "text" { type = string }
		variable "list" { type = list(number) }
		variable "untyped" { default = [22] }
		variable "site" { type = object({ port = number, path = optional(string), all = set(string) }) }
	`
	for input, want := range map[string]string{
		// The name
		`{ zone = "a" }`:   "",
		`{ pth = "/" }`:    "pth",
		`{ Path = "/" }`:   "Path",
		`{ secret = "a" }`: "secret",
		`{ names = "a" }`:  "",

		// Whether the attribute is set
		`{ path = "/", pth = "/" }`:                                            "",
		`{ path = data.a.b.c, pth = "/" }`:                                     "",
		`{ path = var.site.path, pth = "/" }`:                                  "",
		`{ path = null, pth = "/" }`:                                           "pth",
		`{ port = 1, pot = [1] }`:                                              "pot",
		`merge(local.base, { prt = 1 })`:                                       "",
		`merge({ prt = 1 }, var.x, local.base)`:                                "",
		`merge([local.base, { prt = 1 }]...)`:                                  "",
		`merge(var.site, { prt = 1, pth = "/" })`:                              "pth",
		`merge(var.x, { prt = 1 })`:                                            "prt",
		`merge(var.on ? local.base : {}, { prt = 1 })`:                         "prt",
		`merge(var.on ? local.base : { port = 1 }, { prt = 1 })`:               "",
		`var.on ? { path = "/" } : { pth = "/" }`:                              "pth",
		`var.on ? { path = "/", pth = "/" } : {}`:                              "",
		"each.value\nfor_each = { a = { path = \"/\" }, b = { pth = \"/\" } }": "pth",

		// Whether the value fits
		`{ ports = [22, 80] }`:                      "",
		`{ ports = 22 }`:                            "ports",
		`{ ports = "22" }`:                          "ports",
		`{ ports = "22,80" }`:                       "",
		`{ ports = true }`:                          "",
		`{ ports = !var.on }`:                       "",
		`{ ports = var.a == 1 }`:                    "",
		`{ ports = var.a + 1 }`:                     "ports",
		`{ ports = { ssh = 22 } }`:                  "",
		`{ ports = local.ports }`:                   "",
		`{ ports = var.list }`:                      "",
		`{ ports = var.untyped }`:                   "",
		`{ ports = var.site.all }`:                  "",
		`{ ports = var.on ? [22] : null }`:          "",
		`{ ports = [for p in var.x : p if p > 1] }`: "",
		`{ ports = a_b.c[*].port }`:                 "",
		`{ ports = range(1, 3) }`:                   "",
		`{ ports = toset(var.x) }`:                  "",
		`{ ports = try(var.x.y, []) }`:              "",
		`merge({ ports = [22] }, { ports = [80] })`: "",
		`{ prt = try(var.x.y, "") }`:                "prt",
		`{ pth = 1 }`:                               "pth",
		`{ pth = var.text }`:                        "pth",
		`{ pth = "/${var.text}" }`:                  "pth",
		`{ pth = data.a.b.c }`:                      "pth",
		`{ pth = try(var.x.y, null) }`:              "pth",
		`{ pth = var.on ? "/" : null }`:             "pth",
		`{ posts = [1] }`:                           "posts",
		`{ posts = ["a"] }`:                         "",
		`{ header = { a = "b" } }`:                  "header",
		`{ header = { for k in var.x : k => k } }`:  "header",
		`{ header = { a = [] } }`:                   "",
		`{ header = ["a"] }`:                        "",
		`{ header = "a: ${var.text}" }`:             "",
		`{ limits = {} }`:                           "limits",
		`{ limits = { rate = 1, burst = 1 } }`:      "limits",
		`{ limits = { rat = 1 } }`:                  "limits",
		`{ limits = { rate = "fast" } }`:            "",
		`{ limits = { web = { rate = 1 } } }`:       "",
		`{ extras = [1] }`:                          "extras",
	} {
		t.Run(input, func(t *testing.T) {
			t.Parallel()
			wantNames(t, Files{Dir: tree{"main.tf": declarations + call("m", "in = "+input), "m/main.tf": module}.write(t)}, want)
		})
	}
}

func TestElementsOfATypedCollectionAreJudgedSeparately(t *testing.T) {
	t.Parallel()
	dir := tree{
		"main.tf.json": `{"module": {"m": {"in": [{"gateway": "a", "gateways": "b"}, {"gatewy": "a", "hop": true}, {"hop": 1}]}}}`,
		"m/main.tf":    variable("type = list(object({ gateway = optional(string), hops = optional(list(number)) }))") + service("routes = var.in"),
	}.write(t)
	wantNames(t, Files{Dir: dir}, "gatewy")
}

// wantNoDoubling compares the searches in two chains, which have one misspelled name. The longer chain is still short enough for an
// exponential search to end. This counts allocations, so the test must not be parallel.
func wantNoDoubling(t *testing.T, chain func(steps int) tree) {
	t.Helper()
	cost := func(steps int) uint64 {
		files := Files{Dir: chain(steps).write(t)}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		wantNames(t, files, "pth")
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}

	if short, long := cost(8), cost(16); long > 5*short {
		t.Errorf("16 steps allocate %d bytes, and 8 steps %d", long, short)
	}
}

func TestCostDoesNotDoubleWithEachLocalValue(t *testing.T) {
	for _, step := range []string{
		`var.on ? merge(@, { interval = "1s" }) : @`,
		`var.on ? @ : (var.other ? @ : {})`,
		`merge(@, @)`,
		`merge([@, @]...)`,
		`merge([for x in [@, @] : x]...)`,
		`try(var.on ? @ : merge(@, {}), @)`,
		`coalesce(merge(@, @), @)`,
		`{ http = var.on ? @.http : merge(@.http, {}) }`,
		`var.on ? { a = @ } : { a = @ }`,
		`var.on ? { a = @ } : { b = @ }`,
		`concat([@], [@])`,
	} {
		t.Run(step, func(t *testing.T) {
			wantNoDoubling(t, func(steps int) tree {
				values := []string{"l0 = var.in"}
				for i := range steps {
					values = append(values, fmt.Sprintf("l%d = %s", i+1, strings.ReplaceAll(step, "@", fmt.Sprint("local.l", i))))
				}
				last := fmt.Sprint("local.l", steps)
				nestedMaps := strings.Repeat("map(", steps) + "any" + strings.Repeat(")", steps)
				return tree{
					"main.tf":   call("m", `in = { http = { pth = "/" }, zone = "a" }`),
					"m/main.tf": variable(typed) + locals(values...) + service("servers = "+last, "check = var.in") + call("inner", "in = "+last),

					".terraform/modules/m.inner/main.tf": variable("type = "+nestedMaps) + service("servers = var.in"),
				}
			})
		})
	}
}

func TestCostDoesNotDoubleWithEachModule(t *testing.T) {
	inputs := fmt.Sprintf("variable \"a\" { %[1]s }\nvariable \"b\" { %[1]s }\n", typed) + locals("c = var.on ? var.a : var.b")
	wantNoDoubling(t, func(steps int) tree {
		files := tree{"main.tf": locals("c = "+typo) + call("m", "a = local.c\nb = local.c"), "m/main.tf": inputs + checking("local.c") + call("m", "a = local.c\nb = local.c")}
		var installed []string
		for i := range steps {
			installed = append(installed, fmt.Sprintf(`{"Key": "m%s", "Dir": "m"}`, strings.Repeat(".m", i)))
		}

		// The last module must not pass the value on, which would count as reading it.
		files["last/main.tf"] = inputs + checking("local.c")
		installed = append(installed, fmt.Sprintf(`{"Key": "m%s", "Dir": "last"}`, strings.Repeat(".m", steps)))
		files[".terraform/modules/modules.json"] = `{"Modules": [` + strings.Join(installed, ",") + `]}`
		return files
	})
}

func TestOnlyTheFilesThatTheProgramLoadsCount(t *testing.T) {
	t.Parallel()
	inJSON := func(check string) string { return `{"resource": {"lvs_service": {"web": {"check": ` + check + `}}}}` }
	sources := func(text string) string { return "terraform {\nrequired_providers {\n" + text + "\n}\n}\n" }
	const (
		theirs   = `lvs = { source = "acme/lvs" }`
		computed = `lvs = { source = "${var.registry}/lvs-director/lvs" }`
	)

	// want is for Terraform, OpenTofu and an unknown program.
	same := func(names string) [3]string { return [3]string{names, names, names} }
	for name, c := range map[string]struct {
		files tree
		want  [3]string
	}{
		"no files":                  {tree{}, same("")},
		"ignored files":             {tree{".main.tf": checking(typo), "main.tf~": checking(typo), "a.tf/main.tf": checking(typo)}, same("")},
		"syntax error":              {tree{"main.tf": checking(typo), "override.tf": "resource {"}, same("")},
		"overridden":                {tree{"main.tf": checking(typo), "a_override.tf": checking(correct)}, same("")},
		"override has it":           {tree{"main.tf": checking(correct), "override.tf": checking(typo)}, same("pth")},
		"last override":             {tree{"main.tf": checking(correct), "a_override.tf": checking(typo), "b_override.tf.json": inJSON("null")}, same("")},
		"other argument":            {tree{"main.tf": checking(typo), "override.tf": service(`name = "a"`)}, same("pth")},
		"overridden local":          {tree{"main.tf": locals("c = "+typo) + checking("local.c"), "a_override.tf": locals("c = {}")}, same("")},
		"other alias":               {tree{"main.tf": `provider "lvs" { directors = { a = { url = 1 } } }`, "override.tf": "provider \"lvs\" {\nalias = \"b\"\ndirectors = {}\n}"}, same("url")},
		"JSON":                      {tree{"main.tf.json": inJSON(`{"//": "a comment", "http": {"pth": "/"}}`)}, same("pth")},
		"JSON template":             {tree{"main.tf.json": inJSON(`"${local.c}"`), "locals.tf": locals("c = " + typo)}, same("pth")},
		"JSON computed key":         {tree{"main.tf.json": inJSON(`{"${var.kind}": {}}`)}, same("")},
		"JSON reader":               {tree{"main.tf": locals("c = { team = 1 }") + checking("local.c"), "o.tf.json": `{"output": {"o": {"value": ["a ${local.c.team}"]}}}`}, same("")},
		"only for OpenTofu":         {tree{"main.tofu": checking(typo)}, [3]string{"", "pth", ""}},
		"replaced by .tofu":         {tree{"main.tf": checking(typo), "main.tofu": checking(correct)}, [3]string{"pth", "", ""}},
		"overridden by .tofu":       {tree{"main.tf": checking(typo), "override.tofu.json": inJSON("{}")}, [3]string{"pth", "", ""}},
		"private registry":          {tree{"main.tf": checking(typo), "versions.tf": sources(theirs)}, same("pth")},
		"namesake":                  {tree{"main.tf": checking(typo), "versions.tf": sources(theirs + "\nlb = { source = \"lvs-director/lvs\" }")}, same("")},
		"provider instance in JSON": {tree{"main.tf.json": inJSON(`{"ttl": 1}, "provider": "lvs.site[each.key]"`)}, same("ttl")},
		"computed source":           {tree{"main.tf": checking(typo), "versions.tf": sources(computed)}, same("pth")},
		"computed in JSON":          {tree{"main.tf": checking(typo), "versions.tf": "", "v.tf.json": `{"terraform": {"required_providers": {"lvs": {"source": "${var.source}"}}}}`}, same("pth")},
		"computed version":          {tree{"main.tf": checking(typo), "versions.tf": sources(`lvs = { source = "lvs-director/lvs", version = var.v }`)}, same("pth")},
		"computed in a module":      {tree{"main.tf": call("m", ""), "m/main.tf": checking(typo), "m/versions.tf": sources(computed)}, same("pth")},
		"computed namesake":         {tree{"main.tf": checking(typo), "versions.tf": sources(computed + "\nlb = { source = \"lvs-director/lvs\" }")}, same("")},
		"computed provider":         {tree{"main.tf": "provider \"lb\" {\nalias = \"b\"\ndirectors = { a = { url = 1 } }\n}", "versions.tf": sources("lb = { source = local.source }")}, same("url")},
		"computed other provider":   {tree{"main.tf": "provider \"films\" {\nyear = 1\ndirectors = { a = { url = 1 } }\n}", "versions.tf": sources("films = { source = local.source }")}, same("")},
		"language block":            {tree{"main.tf": checking(typo), "language.tofu": "language {\ncompatible_with { opentofu = \">= 1.12\" }\n}"}, [3]string{"pth", "pth", ""}},
		"unknown block":             {tree{"main.tf": checking(typo) + `symbols "lib" { source = "./lib" }`}, same("pth")},
		"unknown block in JSON":     {tree{"main.tf": checking(typo), "a.tf.json": `{"language": {"compatible_with": {"opentofu": ">= 1.12"}}}`}, same("pth")},
		"unknown reader":            {tree{"main.tf": locals("c = { team = 1, ttl = 1 }") + checking("local.c") + `future "a" { for_each = local.c.team }`}, same("ttl")},
		"unknown reader in JSON":    {tree{"main.tf": locals("c = { team = 1, ttl = 1 }") + checking("local.c"), "a.tf.json": `{"future": {"a": {"b": "${local.c.team}"}}}`}, same("ttl")},
		"other local name":          {tree{"main.tf": service("provider = lb.b", "check = "+typo), "versions.tf": sources(`lb = { source = "example.com/lvs-director/lvs" }`)}, same("pth")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := c.files.write(t)
			for i, program := range []invocation.Program{invocation.Terraform, invocation.OpenTofu, invocation.UnknownProgram} {
				wantNames(t, Files{Dir: dir, Program: program}, c.want[i])
			}
		})
	}
}

func TestMistakeHasPlaceAndRemedy(t *testing.T) {
	t.Parallel()
	dir := tree{
		"main.tf":   call("m", "in = {\ntpc = {}\n}"),
		"m/main.tf": variable("type = object({ tcp = optional(any) })") + service("check = merge(var.in, { port = 1 })", "members = { d1 = { priorty = 1 } }"),
	}.write(t)
	if err := os.Rename(filepath.Join(dir, ".terraform"), filepath.Join(dir, "data")); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, m := range Find(Files{Dir: dir, DataDir: "data"}, schemas) {
		got = append(got, m.String())
	}
	want := []string{
		`m/main.tf line 5: module.m.lvs_service.web.check: there is no attribute "port" at this level: move it into an attribute that has it (http, tcp)`,
		`m/main.tf line 6: module.m.lvs_service.web.members["d1"]: there is no attribute "priorty": use priority (did you mean "priority"?)`,
		`main.tf line 4: module.m.var.in: there is no attribute "tpc": use tcp (did you mean "tcp"?)`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("mistakes (-want +got):\n%s", diff)
	}
}

func FuzzFind(f *testing.F) {
	f.Add(locals("c = "+typo) + checking("merge(local.c, { for k, v in var.x : k => v... })"))
	f.Add(`{"resource": {"lvs_service": {"web": {"check": {"tcp": "${local.c[0]}", "http": null}}}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range []string{"main.tf", "main.tf.json"} {
			Find(Files{Dir: tree{name: text}.write(t)}, schemas)
		}
	})
}

func BenchmarkFindIn200Resources(b *testing.B) {
	var text strings.Builder
	for i := range 200 {
		text.WriteString(locals(fmt.Sprintf(`c%d = { interval = "1s", http = { path = "/", port = 80 } }`, i)))
		text.WriteString(strings.Replace(service(`name = "web"`, fmt.Sprintf("check = merge(local.c%d, { tcp = null })", i),
			"members = { d1 = { priority = 150 }, d2 = { priority = 100 } }"), "web", fmt.Sprint("web", i), 2))
	}

	files := Files{Dir: tree{"main.tf": text.String() + checking(typo)}.write(b)}
	for b.Loop() {
		if mistakes := Find(files, schemas); len(mistakes) != 1 {
			b.Fatalf("found %q, want one mistake", mistakes)
		}
	}
}
