package system

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const patroniPort = 8008

var (
	// writerPaths are those on which only Patroni's primary returns status 200.
	writerPaths = []string{"/primary", "/master", "/leader", "/read-write"}
	// databasePorts are the defaults of MySQL, PostgreSQL, Redis and PgBouncer.
	databasePorts = []int{3306, 5432, 6379, 6432}
)

// mayCheckDatabaseRole errs toward true, which only costs the grace for a restart.
func mayCheckDatabaseRole(script spec.CheckScript, served []spec.ServicePort) bool {
	queriesDatabase := script.PostgreSQL != nil || script.MySQL != nil || script.Redis != nil
	if queriesDatabase || asksPatroni(script.HTTP) {
		return true
	}

	servesDatabase := slices.ContainsFunc(served, func(p spec.ServicePort) bool { return slices.Contains(databasePorts, p.Port) })
	return isProgram(script) && servesDatabase
}

func isProgram(script spec.CheckScript) bool { return len(script.Command) > 0 || script.Content != "" }

func asksPatroni(check *spec.HTTPCheck) bool {
	if check == nil {
		return false
	}

	path, _, _ := strings.Cut(check.Path, "?")
	isPatroniRoot := path == "/" && check.Port != nil && *check.Port == patroniPort

	return isPatroniRoot || slices.Contains(writerPaths, path)
}
