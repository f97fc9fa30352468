package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/release/agentinfo"
)

// files has the uncompressed content of each file, by relative path.
type files map[string][]byte

func generate(source fs.FS, version string, date time.Time) (files, error) {
	description, descriptionErr := fs.ReadFile(source, agentinfo.File)
	script, scriptErr := fs.ReadFile(source, "agent/packaging/scripts/preinstall.sh")
	changelog, changelogErr := fs.ReadFile(source, "CHANGELOG.md")
	if err := errors.Join(descriptionErr, scriptErr, changelogErr); err != nil {
		return nil, err
	}

	var agent agentinfo.Agent
	if err := json.Unmarshal(description, &agent); err != nil {
		return nil, fmt.Errorf("read %s: %w: run make generate", agentinfo.File, err)
	}
	root := agent.Root.Tree()
	root.InitDefaultCompletionCmd()

	date = date.UTC()
	all := files{
		"preinstall.sh":       bytes.Replace(script, []byte("@LAYOUT@"), []byte(strconv.Itoa(agent.StateLayout)), 1),
		"changelog.gz":        changelog,
		"debian-changelog.gz": debianChangelog(version, date),
	}
	return all, errors.Join(all.addManPages(root, date), all.addCompletions(root))
}

func debianChangelog(version string, date time.Time) []byte {
	return fmt.Appendf(nil, "lvs-agent (%s) unstable; urgency=medium\n\n  * See NEWS.gz.\n\n -- %s  %s\n",
		strings.Replace(version, "-", "~", 1), "lvs-director <lvs-director@users.noreply.github.com>", date.Format(time.RFC1123Z))
}

func (f files) addManPages(cmd *cobra.Command, date time.Time) error {
	cmd.DisableAutoGenTag = true
	for _, sub := range cmd.Commands() {
		if err := f.addManPages(sub, date); err != nil {
			return err
		}
	}

	var page bytes.Buffer
	err := doc.GenMan(cmd, &doc.GenManHeader{Section: "8", Source: "lvs-agent", Manual: "Linux Virtual Server", Date: &date}, &page)
	f["man/"+strings.ReplaceAll(cmd.CommandPath(), " ", "-")+".8.gz"] = page.Bytes()
	return err
}

func (f files) addCompletions(root *cobra.Command) error {
	var bash, zsh, fish bytes.Buffer
	err := errors.Join(root.GenBashCompletionV2(&bash, true), root.GenZshCompletion(&zsh), root.GenFishCompletion(&fish, true))

	f["completions/lvs-agent.bash"] = bash.Bytes()
	f["completions/lvs-agent.zsh"] = zsh.Bytes()
	f["completions/lvs-agent.fish"] = fish.Bytes()
	return err
}
