package ipvs

import (
	"os"
	"slices"
	"strings"
)

// LacksFTPHelper reports whether IPVS is known to run without the module ip_vs_ftp.
func LacksFTPHelper() bool {
	// Each helper has a line "PROTOCOL PORT USERS NAME".
	helpers, err := os.ReadFile("/proc/net/ip_vs_app")
	return err == nil && !slices.Contains(strings.Fields(string(helpers)), "ftp")
}
