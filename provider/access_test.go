package provider

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/types"
)

func TestTokenFileInTheHomeDirectory(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	own, common := access{TokenFile: types.StringValue("~/token")}, access{Token: types.StringValue("shared")}
	if _, err := own.config("d1", common, readCredential); err == nil || !strings.Contains(err.Error(), "token_file (LVS_TOKEN_FILE): open "+home) {
		t.Errorf("without the file: %v", err)
	}
	for _, saved := range []string{"ab", "ab\n", "\uFEFFab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00"} {
		if err := os.WriteFile(filepath.Join(home, "token"), []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if c, err := own.config("d1", common, readCredential); err != nil || strings.TrimSpace(c.Token) != "ab" {
			t.Errorf("%q gives %q, %v", saved, c.Token, err)
		}
	}
}
