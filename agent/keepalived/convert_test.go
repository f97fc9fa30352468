package keepalived

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var update = flag.Bool("update", false, "write the expected configurations anew")

// samples returns the files of testdata that are converted together, by name.
func samples(t *testing.T) map[string][]Input {
	t.Helper()
	files, err := filepath.Glob("testdata/*.conf")
	if err != nil || len(files) == 0 {
		t.Fatalf("no samples: %v", err)
	}
	all := map[string][]Input{}
	for _, file := range files {
		name, director, _ := strings.Cut(strings.TrimSuffix(filepath.Base(file), ".conf"), ".")
		all[name] = append(all[name], Input{Director: director, File: file})
	}
	return all
}

func converted(t *testing.T, inputs []Input) *Result {
	t.Helper()
	result, err := Convert(inputs)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestSamplesBecomeConfigurations(t *testing.T) {
	t.Parallel()
	for name, inputs := range samples(t) {
		result := converted(t, inputs)
		wantFile(t, filepath.Join("testdata", name+".tf"), result.Main+"\n"+result.Variables)
		if result.Programs != "" {
			wantFile(t, filepath.Join("testdata", name+".programs.hcl"), result.Programs)
		}
	}
}

// The example in the guide "Migrating from keepalived" matches the output of convert.
func TestExampleMatchesConvertOutput(t *testing.T) {
	t.Parallel()
	dir := "../../examples/migrate-from-keepalived"
	inputs := []Input{{Director: "d1", File: "d1/keepalived.conf"}, {Director: "d2", File: "d2/keepalived.conf"}}
	texts := make([][]byte, len(inputs))
	for i, in := range inputs {
		text, err := os.ReadFile(filepath.Join(dir, in.File))
		if err != nil {
			t.Fatal(err)
		}
		texts[i] = text
	}
	c, err := configure(inputs, texts, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.recommend()

	result := c.result()
	for _, r := range result.Remarks {
		if r.Look && !strings.HasPrefix(r.Detail, "allow it: program") {
			t.Errorf("the guide does not resolve this TODO: %s", r)
		}
	}
	wantFile(t, filepath.Join(dir, "lvs/programs.hcl"), result.Programs)
	wantFile(t, filepath.Join(dir, "lvs/main.tf"), result.Main)
	wantFile(t, filepath.Join(dir, "lvs/variables.tf"), result.Variables)
}

// wantFile compares the output of convert with a golden file, or updates that file.
func wantFile(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got; go test ./agent/keepalived -update writes it anew):\n%s", file, diff)
	}
}

// textOf returns the full output of a conversion, with line numbers replaced by #.
func textOf(result *Result) string {
	text := strings.Join(strings.Fields(strings.ReplaceAll(result.Main+result.Variables+result.Programs, "\n#  ", "")), " ")
	return lineLists.ReplaceAllStringFunc(text, func(place string) string { return lineNumbers.ReplaceAllString(place, "#") })
}

var (
	lineLists   = regexp.MustCompile(`(\.conf:|\bline )[0-9]+(, [0-9]+\b)*`)
	lineNumbers = regexp.MustCompile(`[0-9]+`)
)

// lost reports whether a line can be removed, or its last word changed, without changing the output.
func lost(lines []string, n int, outputOf func(text string) string) bool {
	code := withoutComment(strings.TrimSpace(lines[n]))
	end := len(strings.TrimRight(code, "{} \""))
	if end == 0 {
		return false
	}
	whole, with := outputOf(strings.Join(lines, "\n")), slices.Clone(lines)
	with[n] = code[:end] + "7" + code[end:]
	return outputOf(strings.Join(slices.Delete(slices.Clone(lines), n, n+1), "\n")) == whole && outputOf(strings.Join(with, "\n")) == whole
}

func TestNoLineIsLostInSilence(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, inputs := range samples(t) {
		texts := make([][]byte, len(inputs))
		for i, in := range inputs {
			text, err := os.ReadFile(in.File)
			if err != nil {
				t.Fatal(err)
			}
			texts[i] = text
		}
		for i := range inputs {
			outputOf := func(text string) string {
				all := slices.Clone(texts)
				all[i] = []byte(text)
				result, err := convert(inputs, all, readFile)
				if err != nil {
					return err.Error()
				}
				return textOf(result)
			}
			lines := strings.Split(string(texts[i]), "\n")
			for n, line := range lines {
				if !strings.Contains(line, "auth_pass") && lost(lines, n, outputOf) {
					t.Errorf("%s: %q can be left out or changed, and nothing says so", name, line)
				}
			}
		}
	}
}

// convertTexts converts the texts of the directors d1, d2 and so on.
func convertTexts(t *testing.T, texts ...string) *Result {
	t.Helper()
	inputs, files := make([]Input, len(texts)), make([][]byte, len(texts))
	for i, text := range texts {
		inputs[i].File, files[i] = fmt.Sprintf("d%d.conf", i+1), []byte(text)
	}
	result, err := convert(inputs, files, nil)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// instanceOf returns an instance with more lines of its own.
func instanceOf(name string, id int, lines string) string {
	return fmt.Sprintf("vrrp_instance %s {\n interface eth%d\n virtual_router_id %[2]d\n virtual_ipaddress {\n 192.0.2.%[2]d\n }\n%[3]s\n}\n", name, id, lines)
}

func TestDirectorsAndObjectsAreDistinguished(t *testing.T) {
	t.Parallel()
	password := func(word string) string { return "authentication {\n auth_type PASS\n auth_pass " + word + "\n}" }
	server := func(check string) string {
		return "virtual_server 192.0.2.1 80 {\n protocol TCP\n real_server 192.0.2.2 80 {\n MISC_CHECK {\n " + check + "\n }\n }\n}\n"
	}
	for name, tt := range map[string]struct {
		texts     []string
		want, not string // pattern of the configuration
	}{
		"timeouts here, sync there": {
			texts: []string{"global_defs {\n lvs_timeouts tcp 60\n}", instanceOf("a", 1, "") + "global_defs {\n lvs_sync_daemon eth0 a\n}"},
			want:  `TODO d2.conf:10: lvs_sync_daemon eth0 a: d1 has no connection sync(?s:.*)follow += lvs_vrrp_instance.a.name`,
		},
		"timeouts out of range": {texts: []string{"global_defs {\n lvs_timeouts tcp 999999999\n}"}, want: `d1.conf:2: lvs_timeouts tcp 999999999: keepalived ignores`},
		"timeouts that differ":  {texts: []string{"global_defs {\n lvs_timeouts tcp 60\n}", "global_defs {\n lvs_timeouts tcp 90\n}"}, want: `d2.conf:2: lvs_timeouts tcp 90: they differ`},
		"sync that follows the other's name": {
			texts: []string{instanceOf("a", 1, ""), instanceOf("b", 1, "") + "global_defs {\n lvs_sync_daemon eth0 b\n}"},
			want:  `follow += lvs_vrrp_instance.a.name`,
		},
		"checksum by default":     {texts: []string{instanceOf("a", 1, "version 3")}, want: `checksum_compatibility += "rfc5798"`},
		"checksum of an instance": {texts: []string{instanceOf("a", 1, "version 3\nv3_checksum_as_v2")}, not: `checksum_compatibility|TODO`},
		"checksum of all":         {texts: []string{"global_defs {\n v3_checksum_as_v2\n}\n" + instanceOf("a", 1, "version 3")}, not: `checksum_compatibility|TODO`},
		"checksum of all but one": {texts: []string{"global_defs {\n v3_checksum_as_v2\n}\n" + instanceOf("a", 1, "version 3\nv3_checksum_as_v2 off")}, want: `checksum_compatibility += "rfc5798"`},
		"passwords of numbers":    {texts: []string{instanceOf("1", 1, password("x")) + instanceOf("2", 2, password("y"))}, want: `var._1_auth_pass(?s:.*)var._2_auth_pass`},
		"sources on two interfaces": {
			texts: []string{instanceOf("a", 1, "unicast_peer {\n 198.51.100.1\n}") + instanceOf("b", 2, "unicast_peer {\n 198.51.100.2\n}")},
			want:  `var.d1_eth1_unicast_address(?s:.*)var.d1_eth2_unicast_address`,
		},
		"names that differ in case": {texts: []string{instanceOf("a", 1, "") + instanceOf("A", 2, "")}, want: `"lvs_vrrp_instance" "a" (?s:.*)"lvs_vrrp_instance" "a-2" `},
		"excluded address of one": {
			texts: []string{instanceOf("a", 1, "priority 9\nvirtual_ipaddress_excluded {\n 192.0.2.9\n}"), instanceOf("a", 1, "")},
			want:  `d2 lacks 192.0.2.9/32`,
		},
		"excluded address elsewhere": {
			texts: []string{instanceOf("a", 1, "priority 9\nvirtual_ipaddress_excluded {\n 192.0.2.9 dev x\n}"), instanceOf("a", 1, "virtual_ipaddress_excluded {\n 192.0.2.9 dev y\n}")},
			want:  `d2 has 192.0.2.9/32 with a different interface`,
		},
		"address of one elsewhere": {
			texts: []string{instanceOf("a", 1, "priority 9"), instanceOf("a", 1, "virtual_ipaddress {\n 192.0.2.9 dev x\n}")},
			want:  `address_options += { "192.0.2.9/32" = { interface = "x" } }`,
		},
		"weight that is none": {
			texts: []string{instanceOf("a", 1, "track_interface {\n x weight 5\n}\nvirtual_ipaddress {\n 192.0.2.9 dev x\n}")},
			want:  `the instance is in fault while x is down(?s:.*)track_interfaces += { x = {} }`, not: `TODO`,
		},
		"address that is not tracked": {
			texts: []string{instanceOf("a", 1, "virtual_ipaddress {\n 192.0.2.9 dev x no_track\n}")},
			want:  `TODO d1.conf:8: 192.0.2.9 dev x no_track: no_track: the instance is in fault`,
		},
		"virtual MAC that no address has": {
			texts: []string{"vrrp_instance a {\n interface eth0\n virtual_router_id 1\n use_vmac\n virtual_ipaddress {\n 192.0.2.9 dev x\n}\n}"},
			want:  `use_vmac has no effect`, not: `virtual_mac`,
		},
		"check without a program": {texts: []string{server(`misc_path ""`)}, want: `MISC_CHECK: keepalived ignores it`},
		"one script for all servers": {
			texts: []string{"virtual_server 192.0.2.1 80 {\n protocol TCP\n real_server 192.0.2.2 80 {\n MISC_CHECK {\n misc_path \"/x http://192.0.2.2:80/ 80 80s\"\n }\n }\n" +
				" real_server 192.0.2.22 81 {\n MISC_CHECK {\n misc_path \"/x http://192.0.2.22:81/ 81 80s\"\n }\n }\n}"},
			want: `"http://\$\$\{address}:\$\$\{port}/",\s+"\$\$\{port}",\s+"80s"`, not: `x-2`,
		},
		"password in a check's option":   {texts: []string{server(`misc_path "/x --password=lantern"`)}, want: `misc_path …: its arguments seem to contain a password`},
		"password of a known program":    {texts: []string{server(`misc_path "/usr/bin/mysqladmin -plantern ping"`)}, want: `seem to contain a password`},
		"password in a hook's URL":       {texts: []string{instanceOf("a", 1, `notify_master "/x https://u:lantern@h/"`)}, want: `seem to contain a password`},
		"options that are no password":   {texts: []string{server(`misc_path "/x -p80 --password-file /y http://h:80/"`)}, want: `"-p80"`, not: `seem to contain`},
		"arguments that are no address":  {texts: []string{server(`misc_path "/x 192.0.2.20 80"`)}, want: `"192.0.2.20", "80"]`},
		"a word that stands there twice": {texts: []string{instanceOf("a", 1, "priority 7\npriority 8")}, want: `d1.conf:7: priority 7: it is repeated, and the later one applies(?s:.*)priority = 8`},
		"one file for all hosts, given for each": {
			texts: []string{"@x $P=7\n@y $P=8\n" + instanceOf("a", 1, "priority $P"), "@x $P=7\n@y $P=8\n" + instanceOf("a", 1, "priority $P")},
			want:  `x = \{ priority = 7 }, y = \{ priority = 8 }`,
		},
		"password of a misspelt word": {
			texts: []string{instanceOf("a", 1, "authentication {\nauth_type PASS\nauth_psas lantern\n}")},
			want:  `auth_psas …: keepalived ignores this word: auth_pass was probably intended(?s:.*)auth_type PASS`, not: `lantern`,
		},
		"sync group of an instance that is left out": {
			texts: []string{"vrrp_sync_group g {\n group {\n a\n b\n }\n notify /x\n}\nvrrp_instance a {\n}\n" + instanceOf("b", 1, "")},
			want:  `notify /x }: its notify scripts are omitted with a, its first member`,
		},
		"unicast without peers": {
			texts: []string{instanceOf("a", 1, "unicast_src_ip 192.0.2.3\nunicast_ttl 9")},
			want:  `unicast_ttl 9: it has no effect without(?s:.*)Not needed here: unicast_src_ip 192.0.2.3`,
		},
		"checks of each server itself": {
			texts: []string{"virtual_server 192.0.2.1 80 {\n protocol TCP\n real_server 192.0.2.2 80 {\n TCP_CHECK {\n connect_ip 192.0.2.2\n }\n }\n" +
				" real_server 192.0.2.3 81 {\n TCP_CHECK {\n connect_ip 192.0.2.3\n connect_port 81\n }\n }\n}"},
			want: `"lvs_virtual_server" "http" \{(?s:.*)health_check = \{[^}]* tcp += \{}\s+}(?s:.*)"lvs_real_server"`,
		},
		"scripts that differ": {
			texts: []string{
				"vrrp_script s {\n script /x\n}\n" + instanceOf("a", 1, "priority 9\ntrack_script {\n s\n}"),
				"vrrp_script s {\n script /x\n interval 7\n}\n" + instanceOf("a", 1, "track_script {\n s\n}"),
			},
			want: `d2.conf:1: vrrp_script s: d1 and d2 differ in this script \(interval "1s" and "7s"\): that of d1 runs on all directors`,
		},
		"program that the service does not see": {
			texts: []string{instanceOf("a", 1, "notify /root/tell.sh")},
			want:  `as that user; the agent's service cannot access /root`,
		},
		"weight without preemption": {
			texts: []string{instanceOf("a", 1, "nopreempt\ntrack_interface {\n eth9 weight -20\n}")}, want: `TODO d1.conf:7: nopreempt: .*never causes a failover`,
		},
		"fault without preemption": {texts: []string{instanceOf("a", 1, "nopreempt\ntrack_interface {\n eth9\n}")}, not: `never causes a failover`},
		"script without a program": {texts: []string{"vrrp_script s {\n}\n" + instanceOf("a", 1, "track_script {\n s\n}")}, not: `track_scripts`},
		"process that has no name": {texts: []string{server(`misc_path "pidof sbin/x"`)}, want: `script += { name = lvs_check_script.pidof.name }`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := strings.ReplaceAll(convertTexts(t, tt.texts...).Main, "\n#  ", "")
			if tt.want != "" && !regexp.MustCompile(tt.want).MatchString(text) || tt.not != "" && regexp.MustCompile(tt.not).MatchString(text) {
				t.Errorf("want %q, not %q:\n%s", tt.want, tt.not, text)
			}
		})
	}
}

func TestSameFilesBecomeTheSameText(t *testing.T) {
	t.Parallel()
	texts := []string{
		"vrrp_script s {\n script /bin/x\n}\n" + instanceOf("a", 1, "priority 9\ntrack_interface {\n x\n}\ntrack_script {\n s\n}"),
		instanceOf("a", 1, ""),
	}
	first := convertTexts(t, texts...).Main
	for range 20 {
		if diff := cmp.Diff(first, convertTexts(t, texts...).Main); diff != "" {
			t.Fatalf("another time (-first +other):\n%s", diff)
		}
	}
}

// For any two input files, the output is formatted as by terraform fmt, and no line is dropped silently.
func FuzzConvert(f *testing.F) {
	files, err := filepath.Glob("testdata/*.conf")
	if err != nil {
		f.Fatal(err)
	}
	texts := make([]string, len(files))
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		texts[i] = string(text)
	}
	for i, text := range texts {
		f.Add(text, "", uint16(i))
		f.Add(text, texts[(i+1)%len(texts)], uint16(2*i))
	}
	f.Fuzz(func(t *testing.T, first, second string, line uint16) {
		inputs := []Input{{Director: "d1", File: "d1.conf"}, {Director: "d2", File: "d2.conf"}}[:1+min(1, len(second))]
		converted := func(first string) (*Result, error) {
			return convert(inputs, [][]byte{[]byte(first), []byte(second)}, nil)
		}
		whole, err := converted(first)
		if err != nil {
			return
		}
		for name, text := range map[string]string{"main.tf": whole.Main, "variables.tf": whole.Variables} {
			if _, bad := hclsyntax.ParseConfig([]byte(text), name, hcl.InitialPos); bad.HasErrors() {
				t.Fatalf("%v\n%s", bad, text)
			}
			if diff := cmp.Diff(text, string(hclwrite.Format([]byte(text)))); diff != "" {
				t.Fatalf("terraform fmt would change %s (-is +would be):\n%s", name, diff)
			}
		}
		// Lines for other hosts, unused variables and secrets do not affect the output, and long remarks are truncated.
		if strings.ContainsAny(first, "$@~") || strings.Contains(first, "auth_pass") || strings.Contains(textOf(whole), "…") {
			return
		}
		lines := strings.Split(first, "\n")
		n := int(line) % len(lines)
		outputOf := func(text string) string {
			result, err := converted(text)
			if err != nil {
				return err.Error()
			}
			return textOf(result)
		}
		if lost(lines, n, outputOf) {
			t.Fatalf("%q can be left out or changed, and nothing says so:\n%s", lines[n], whole.Main)
		}
	})
}
