package main

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) {
	if err := os.Chdir("../../../../.."); err != nil { // as make demo-cluster runs
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot, lab.NeedGuest)
}

func TestClusterBreaksNoConnection(t *testing.T) {
	testmark.Long(t)
	if err := show(t.Context(), events()); err != nil {
		t.Fatal(err)
	}
}
