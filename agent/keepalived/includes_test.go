package keepalived

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// writeTree writes files into a new directory, whose name looks like a pattern. A name that ends in .sh is executable.
func writeTree(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "[copies]")
	for name, text := range files {
		path, mode := filepath.Join(dir, name), os.FileMode(0o600)
		if strings.HasSuffix(name, ".sh") {
			mode = 0o700
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

var instanceLabel = regexp.MustCompile(`resource "lvs_vrrp_instance" "(\w+)"`)

func TestIncludesAreReadFromTheDirectorsCopy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ home, include, want, todo string }{
		{"", "conf.d/*.conf", "a b", ""},
		{"", "/etc/keepalived/conf.d/*.conf", "a b", ""},
		{"", "/usr/local/etc/keepalived/conf.d/a.conf", "a", ""},
		{"", "${_PWD}/conf.d/b.conf", "b", ""},
		{"", "/etc/keepalived/conf.d/{b,a}.conf", "a b", ""},
		{"", "/etc/keepalived/nested/outer", "a", ""},
		{"", "conf.d/.h*", "hidden", ""},
		{"", "conf.d/*.none", "", ""},
		{"", "/opt/lb/*", "opt", ""},
		{"etc/keepalived", "/opt/lb/*", "opt", ""},
		{"etc/keepalived", "/etc/keepalived/conf.d/a.conf", "a", ""},
		{"", "conf.d/*", "a b", "x.sh, because it is executable"},
		{"", `"conf.d/a.conf"`, "", "takes the quotes as part of the name"},
		{"", "/etc/keepalived/sites/*.conf", "", "[copies]/sites/*.conf is missing"},
	} {
		files := map[string]string{"opt/lb/x": instanceOf("opt", 5, "")}
		for name, text := range map[string]string{
			"keepalived.conf": instanceOf("main", 9, "") + "include " + c.include, "nested/outer": "include $_PWD \ninclude ${_PWD}/../conf.d/a.conf",
			"conf.d/a.conf": instanceOf("a", 1, ""), "conf.d/b.conf": instanceOf("b", 2, ""),
			"conf.d/.hidden.conf": instanceOf("hidden", 3, ""), "conf.d/x.sh": instanceOf("executable", 4, ""),
		} {
			files[filepath.Join(c.home, name)] = text
		}
		result, err := Convert([]Input{{File: filepath.Join(writeTree(t, files), c.home, "keepalived.conf")}})
		if err != nil {
			t.Fatalf("%s: %v", c.include, err)
		}
		var got []string
		for _, m := range instanceLabel.FindAllStringSubmatch(result.Main, -1) {
			got = append(got, m[1])
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(strings.FieldsSeq(c.want+" main"))) {
			t.Errorf("include %s: the instances are %q, want main and %q", c.include, got, c.want)
		}
		if result.Looks() != (c.todo != "") || !strings.Contains(fmt.Sprint(result.Remarks), c.todo) {
			t.Errorf("include %s: the remarks are %v, want the TODO %q", c.include, result.Remarks, c.todo)
		}
	}
}

func TestNoDirectorGetsTheFilesOfThisHost(t *testing.T) {
	t.Parallel()
	own := filepath.Join(t.TempDir(), "own.conf")
	if err := os.WriteFile(own, []byte(instanceOf("own", 3, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	const shared = "include /etc/keepalived/conf.d/*.conf\n"
	dir := writeTree(t, map[string]string{
		"d1/keepalived.conf": shared, "d1/conf.d/web.conf": instanceOf("web", 1, "priority 150"),
		"d2/keepalived.conf": shared + "include " + own, "d2/conf.d/web.conf": instanceOf("web", 1, "priority 90"),
	})
	inputs := []Input{{File: dir + "/d1/keepalived.conf"}, {File: dir + "/d2/keepalived.conf"}}
	for _, c := range []struct {
		inputs  []Input
		want    []string
		readOwn bool
	}{
		{inputs, []string{"d1 = { priority = 150 }", "d2 = { priority = 90 }", "/d2" + own + " is missing"}, false},
		{inputs[1:], []string{"it is read from this host"}, true},
	} {
		result, err := Convert(c.inputs)
		if err != nil {
			t.Fatal(err)
		}
		output := result.Main + fmt.Sprint(result.Remarks)
		missing := slices.DeleteFunc(c.want, func(text string) bool { return strings.Contains(output, text) })
		if len(missing) > 0 || strings.Contains(result.Main, `"own"`) != c.readOwn || !result.Looks() {
			t.Errorf("%d directors: %q is missing, or own.conf is not read as expected:\n%s", len(c.inputs), missing, output)
		}
	}
}

func TestPWDIsTheDirectoryOnTheDirector(t *testing.T) {
	t.Parallel()
	dir := writeTree(t, map[string]string{
		"keepalived.conf": "include conf.d/*\n" + instanceOf("b", 2, "notify_backup ${_PWD}/b.sh"),
		"conf.d/a":        instanceOf("a", 1, "notify_master ${_PWD}/a.sh"),
	})
	result, err := Convert([]Input{{File: dir + "/keepalived.conf"}})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(result.Main, `"/etc/keepalived/conf.d/a.sh"`) || !strings.Contains(result.Main, `"/etc/keepalived/b.sh"`) {
		t.Error(result.Main)
	}
}

func TestFileNamesStayText(t *testing.T) {
	t.Parallel()
	const name = "x\nresource \"a\" \"b\" {}\n#\x1b[2J"
	dir := writeTree(t, map[string]string{name + "/main": "include conf.d/*", name + "/conf.d/" + name: instanceOf("a", 1, "notify /x\nodd")})
	result, err := Convert([]Input{{File: filepath.Join(dir, name, "main")}, {File: filepath.Join(dir, name, "conf.d", name)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{result.Main, result.Variables, result.Programs} {
		_, problems := hclsyntax.ParseConfig([]byte(text), "out", hcl.InitialPos)
		if problems.HasErrors() || strings.Contains(text, "\nresource \"a\"") || strings.Contains(text, "\x1b") {
			t.Errorf("%v:\n%s", problems, text)
		}
	}
}

func TestFilesThatIncludeThemselvesAreRejected(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	dir := writeTree(t, map[string]string{"a": "include *", "b": "include *", "c": "include *"})
	if _, err := Convert([]Input{{File: dir + "/a"}}); err == nil || !strings.Contains(err.Error(), "includes itself") {
		t.Errorf("the error is %v", err)
	}
}
