package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

const repository = "../../../../.."

func TestPackageFiles(t *testing.T) {
	t.Parallel()
	januaryInUTC := time.Date(2020, time.February, 1, 1, 0, 0, 0, time.FixedZone("east", 2*60*60))
	all, err := generate(os.DirFS(repository), "1.0.0-rc1", januaryInUTC)
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{
		"man/lvs-agent.8.gz":                 `"Jan 2020"`,
		"man/lvs-agent-run.8.gz":             `--config`,
		"man/lvs-agent-completion-bash.8.gz": `\.SH SYNOPSIS`,
		"completions/lvs-agent.bash":         `bash completion V2 for lvs-agent`,
		"completions/lvs-agent.zsh":          `#compdef lvs-agent`,
		"completions/lvs-agent.fish":         `complete -c lvs-agent`,
		"preinstall.sh":                      `^[^@]*\nnewest=[1-9]\d*\n[^@]*$`,
		"debian-changelog.gz":                `(?s)1\.0\.0~rc1.*31 Jan 2020 23:00:00 \+0000`,
	} {
		if !regexp.MustCompile(want).Match(all[name]) {
			t.Errorf("%s does not match %s:\n%s", name, want, all[name])
		}
	}
}

func TestEveryPackagedFileHasAMode(t *testing.T) {
	t.Parallel()
	for config, key := range map[string]string{"agent/packaging/nfpm.yml": " file_info:", ".goreleaser.yml": " info:"} {
		text, err := os.ReadFile(repository + "/" + config)
		if err != nil {
			t.Fatal(err)
		}

		for entry := range strings.SplitSeq(string(text), "  - ") {
			if strings.Contains(entry, "src:") && !strings.Contains(entry, key) {
				t.Errorf("%s: add%s to this entry, or its mode depends on the umask:\n%s", config, key, entry)
			}
		}
	}
}
