package system

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	patroniPort = 8008
	// maxScriptSize is far more than any check script has.
	maxScriptSize = 256 << 10
)

var (
	// writerPaths are those on which only Patroni's primary returns status 200.
	writerPaths = []string{"/primary", "/master", "/leader", "/read-write"}
	// databasePorts are the defaults of MySQL, PostgreSQL, Redis and PgBouncer.
	databasePorts = []int{3306, 5432, 6379, 6432}
	// databaseWords match the names and clients of databases, and Patroni's port.
	databaseWords = regexp.MustCompile(`(?i)mysql|mariadb|postgres|psql|pgsql|\bpg_|repmgr|patroni|:8008\b|redis|valkey|mongo|sqlplus|sqlcmd`)
)

// mayCheckDatabaseRole errs toward true, which only costs the grace for a restart.
func mayCheckDatabaseRole(name string, script spec.CheckScript, served []spec.ServicePort) bool {
	queriesDatabase := script.PostgreSQL != nil || script.MySQL != nil || script.Redis != nil
	if queriesDatabase || asksPatroni(script.HTTP) {
		return true
	}

	isProgram := len(script.Command) > 0 || script.Content != ""
	servesDatabase := slices.ContainsFunc(served, func(p spec.ServicePort) bool { return slices.Contains(databasePorts, p.Port) })

	// A converted instance has no ports, so only the text suggests what its program checks.
	return isProgram && (servesDatabase || slices.ContainsFunc(textsOf(name, script), databaseWords.MatchString))
}

func asksPatroni(check *spec.HTTPCheck) bool {
	if check == nil {
		return false
	}

	path, _, _ := strings.Cut(check.Path, "?")
	isPatroniRoot := path == "/" && check.Port != nil && *check.Port == patroniPort

	return isPatroniRoot || slices.Contains(writerPaths, path)
}

// textsOf returns the name and the command of a check script, and the text files in that command that the agent can read.
func textsOf(name string, script spec.CheckScript) []string {
	texts := append([]string{name, script.Content}, script.Command...)

	for _, word := range script.Command {
		if !filepath.IsAbs(word) {
			continue
		}

		// Opening a named pipe would block.
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() {
			text, _ := textfile.Read(word, maxScriptSize) // a binary has no text
			texts = append(texts, string(text))
		}
	}
	return texts
}
