package keepalived

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// linesOf preprocesses a text as keepalived would on host id, and returns the lines and the details of the remarks.
func linesOf(t *testing.T, id, text string) (lines, odd []string) {
	t.Helper()
	r := &lineReader{id: id}
	if err := r.read("a.conf", []byte(text)); err != nil {
		t.Fatal(err)
	}
	for _, l := range r.lines {
		lines = append(lines, l.text)
	}
	for _, one := range r.remarks {
		odd = append(odd, one.Detail)
	}
	return lines, odd
}

func TestLinesAreThoseThatKeepalivedReads(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		text string
		want []string
	}{
		"comments anywhere":          {"a b ! c\n# d\n e#f\n\"g # h\" i\nj \\# k", []string{"a b", "e", `"g # h" i`, "j # k"}},
		"braces anywhere":            {"a {b c}\nd\n{\ne } f \"{\"", []string{"a", "{", "b c", "}", "d", "{", "e", "}", `f "{"`}},
		"line ends, BOM and bytes":   {"\xef\xbb\xbfa\r\nb \xe9\r\n", []string{"a", "b \uFFFD"}},
		"UTF-16":                     {"\xff\xfea\x00\r\x00\n\x00\xe9\x00", []string{"a", "é"}},
		"for this host":              {"@d1 a\n@d2 b\n@^d1 c\n@^d2\td", []string{"a", "d"}},
		"variables":                  {"$A=1\n$B = ${A}2\nx $A ${A}.3 $B, $A.4 $C", []string{"x 1 1.3 12, $A.4 $C"}},
		"variables of many lines":    {"$A=b \\\n c \\\n d\n\nx\n$A", []string{"x", "b", "c", "d"}},
		"sequences":                  {"~SEQ(N, 1, 3) a $N\n~SEQ(N, 4, -2, 0) ${N}b\n~SEQx(N, 9, 11) $N", []string{"a 1", "a 2", "a 3", "4b", "2b", "0b", "9", "a", "b"}},
		"lists":                      {"~LST(N, x, y) a $N", []string{"a x", "a y"}},
		"lists of rows":              {"~LST({A, B}, {1,2}, {3}) ~SEQ(C, 2) ${A}.${B}.$C", []string{"1.2.1", "1.2.2", "3..1", "3..2"}},
		"CR line ends":               {"# a\rb\rc\r", []string{"b", "c"}},
		"predefined variables":       {"a $_INSTANCE ${_RANDOM 5 9} b${_HASH}c ${_ENV HOME}d $_OTHER", []string{"a d1 5 b#c d $_OTHER"}},
		"variables for single hosts": {"@d1 $A=1\n@d2 $A=2\nx $A", []string{"x 1"}},
	} {
		lines, _ := linesOf(t, "d1", tt.text)
		if diff := cmp.Diff(tt.want, lines); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestBytesThatAreNotUTF8AreReportedOutsideOfComments(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		"# J\xfcrgen\na ! \xe9\n": 0,
		"auth_pass sécret\n":      0,
		"auth_pass s\xe9cret\n":   1,
	} {
		r := &lineReader{}
		if err := r.read("a.conf", []byte(text)); err != nil {
			t.Fatal(err)
		}
		if len(r.remarks) != want || r.hasTODO() != (want > 0) || strings.Contains(fmt.Sprint(r.remarks), "cret") {
			t.Errorf("%q: the remarks are %v, want %d TODO without the password", text, r.remarks, want)
		}
	}

	// The encoding of a comment has no effect on the statement before it.
	if lines, _ := linesOf(t, "d1", "auth_pass sécret # J\xfcrgen"); !slices.Equal(lines, []string{"auth_pass sécret"}) {
		t.Errorf("the lines are %q", lines)
	}
}

// Recursive input must neither hang nor exhaust memory.
func TestRecursiveInputTerminates(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, text := range []string{
		"$A=$A\n$A",
		"$A=$B\n$B=$A\nx ${A}",
		"$A=$A $A $A $A\n$A",
		"~SEQ(N, 1, 1000001) x",
		strings.Repeat("~SEQ(N, 1, 9) ", 20),
		"$A=x \\\n$A \\\n$A\n$A",
		"~SEQ(A, 1, 9) ~SEQ(B, 1, 9) ~SEQ(C, 1, 9999999999) x",
		"$A=~SEQ(N, 1, 60000) \\\n$A\n$A",
	} {
		r := &lineReader{}
		err := r.read("a.conf", []byte(text))
		if err == nil && len(r.remarks) == 0 {
			t.Errorf("%q: nothing said, %d lines", text, len(r.lines))
		}
	}
}

func TestNonConfigurationInputIsRejected(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                   "a.conf is empty",
		"# only a comment\n":                 "a.conf is empty",
		"vrrp_instance x {\n\x00":            "line 2 has a NUL byte",
		"v\x00r\x00":                         "line 1 has a NUL byte",
		"worker_processes 1;\n":              `a.conf:1: keepalived does not know "worker_processes"`,
		"global\nfrontend web\n  bind :80\n": "a.conf is an haproxy.cfg",
		"autoreload=yes\nvirtual = 192.0.2.1:80\n\treal=192.0.2.2:80 gate\n": "a.conf is an ldirectord.cf",
		"-A -t 192.0.2.1:80 -s rr\n":                                         "a.conf is ipvsadm-save output",
		"set -e\n/sbin/ipvsadm -A -u $VIP:53\n":                              "an ipvsadm script",
		"include conf.d/*\n":                                                 "a.conf has nothing to convert: a.conf:1: include",
		"vrrp_instance x {\ninterface $IFACE\n}":                             "unrendered template: line 2",
		"vrrp_instance x {\nvirtual_ipaddress {\n__VIP__/24\n}\n}":           "unrendered template: line 3",
		"virtual_server <your VIP> 80 {\n}":                                  "unrendered template: line 1",
		"root:$6$secret:1:\n":                                                "a.conf:1: keepalived does not know this word",
		"vrrp_instance {{ name }} {\n}":                                      "line 1 has a placeholder",
		"a\n{% if x %}\nvrrp_instance x {\n}":                                "line 2 has a placeholder",
		"x <%= y %>":                                                         "line 1 has a placeholder",
	} {
		_, err := convert([]Input{{File: "a.conf"}}, [][]byte{[]byte(text)}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
