// Package pagetest opens the status page in a browser, and compares it with real traffic through IPVS.
package pagetest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) {
	if url := os.Getenv(urlVariable); url != "" {
		if err := watchPage(url); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		return
	}

	if err := lab.BuildPrograms("../../../..", "pagetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
