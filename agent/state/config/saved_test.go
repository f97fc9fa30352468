package config

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestLoadReadsTheSameHoweverTheFileWasSaved(t *testing.T) {
	t.Parallel()
	load := func(text []byte) (Config, error) {
		path := filepath.Join(t.TempDir(), "agent.hcl")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Load(path)
		c.Programs = nil // they name the file
		return c, err
	}
	want, err := load([]byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(whole)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for name, text := range map[string][]byte{
		"byte-order mark": []byte("\ufeff" + whole),
		"Windows":         []byte(strings.ReplaceAll(whole, "\n", "\r\n")),
		"UTF-16":          wide,
		"trailing spaces": []byte(strings.ReplaceAll(whole, "\n", " \t\n")),
		"no line end":     []byte(strings.TrimSpace(whole)),
	} {
		got, err := load(text)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
	if _, err := load([]byte("name = “d1”\n")); err == nil || !strings.Contains(err.Error(), `"Curly quotes" are not valid here`) {
		t.Errorf("typographic quotes: %v", err)
	}
	if _, err := load(make([]byte, 50<<20)); err == nil || !strings.Contains(err.Error(), "agent.hcl has more than 1024 KiB") {
		t.Errorf("50 MB: %v", err)
	}
}

func TestParseRejectsDeepNesting(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, part := range map[string]string{
		"brackets":   "[",
		"blocks":     "log {\n",
		"objects":    "{ a = ",
		"functions":  "f(",
		"texts":      `"${`,
		"conditions": `"%{if true}`,
		"signs":      "-",
		"sums":       "1 + ",
		"splats":     "a[*]",
	} {
		_, err := Parse("agent.hcl", []byte("name = "+strings.Repeat(part, 100_000)))
		if err == nil || !strings.Contains(err.Error(), "nest more than 1000 deep") {
			t.Errorf("%s: %.200v", name, err)
		}
	}
}

func TestParseRejectsHugeNumbers(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ file, text, want string }{
		{"agent.hcl", "\nname = 1e99999999", "agent.hcl:2: a number has more digits"},
		{"agent.hcl", "name = 1E-99999999", "more digits"},
		{"agent.hcl", `name = "d${1e+99999999}"`, "more digits"},
		{"agent.hcl", "name = " + strings.Repeat("9", 500_000), "more digits"},
		{"agent.json", `{"name": 1e99999999}`, "more digits"},
		{"agent.hcl", `limits { objects = "1e99999999" }`, "agent.hcl:1"},
		{"agent.hcl", `name = "1e99999999" # 1e999`, ""},
		{"agent.hcl", "limits { objects = 2e5 }", ""},
	} {
		_, err := Parse(test.file, []byte(test.text))
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.40s: %.200v, want %q", test.text, err, test.want)
		}
	}
}

func TestParseReadsALongFile(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	text.WriteString("tls {\n cert_file = \"/c\"\n key_file = \"/k\"\n client_ca_file = \"/a\"\n}\nauth {\n clients = {\n")
	for i := range 2000 {
		fmt.Fprintf(&text, "  \"client-%d.example\" = \"read\" # {[(\n", i)
	}
	text.WriteString(" }\n}\n")
	for i := range 2000 {
		fmt.Fprintf(&text, "program \"/etc/scripts/%d\" {\n capabilities = [\"net_admin\"]\n arguments = [\"-v\", \"{\"]\n}\n", i)
	}
	c, err := Parse("agent.hcl", []byte(text.String()))
	if err != nil || len(c.Auth.Clients) != 2000 || len(c.Programs) != 2000 {
		t.Errorf("%v; %d programs", err, len(c.Programs))
	}
}

func TestParseReportsTheFirstErrors(t *testing.T) {
	t.Parallel()
	_, err := Parse("agent.hcl", []byte(strings.Repeat("nme = 1\n", 1000)))
	if err == nil || strings.Count(err.Error(), "\n") != maxDiagnostics || !strings.HasSuffix(err.Error(), " more errors") {
		t.Errorf("error %v", err)
	}
}
