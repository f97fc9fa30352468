// Package sample is the suite that testrun's tests run. SAMPLE_FAULT selects how it misbehaves.
package sample

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// trace records that a test ran, and whether other suites were locked out. It reports whether this is the first attempt.
func trace(t *testing.T) (first bool) {
	dir, line := os.Getenv("SAMPLE_DIR"), t.Name()
	lock, err := os.Open(filepath.Join(dir, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil {
		line += ":alone"
	}
	before, _ := os.ReadFile(filepath.Join(dir, "trace"))
	if err := os.WriteFile(filepath.Join(dir, "trace"), fmt.Appendln(before, line), 0o600); err != nil {
		t.Fatal(err)
	}
	return !strings.Contains(string(before), t.Name()+"\n")
}

func TestFault(t *testing.T) {
	first := trace(t)
	if fault, found := strings.CutPrefix(os.Getenv("SAMPLE_FAULT"), "parallel "); found {
		parallelCases(t, fault == "always" || fault == "once" && first, fault == "parent")
		return
	}
	if failing, found := strings.CutPrefix(os.Getenv("SAMPLE_FAULT"), "serial "); found {
		serialCases(t, strings.Fields(failing))
		return
	}
	if fault, found := strings.CutPrefix(os.Getenv("SAMPLE_FAULT"), "stall "); found {
		testmark.Stall(3 * time.Second)
		t.Setenv("SAMPLE_FAULT", fault)
	}
	if !first && os.Getenv("SAMPLE_FAULT") != "always" {
		return
	}
	switch os.Getenv("SAMPLE_FAULT") {
	case "once", "always":
		t.Error("broken")
	case "among logs":
		t.Log("before")
		t.Error("broken\nbadly")
		t.Log("after")
	case "panic":
		panic("broken")
	case "background panic":
		for range 20 {
			t.Run("waiting", func(t *testing.T) { t.Parallel() })
		}
		go crash()
		select {}
	case "exit":
		t.Run("waiting", func(t *testing.T) { t.Parallel() })
		os.Exit(3)
	case "full":
		testmark.Full(t, "TestLong")
	case "race":
		fmt.Print("==================\nWARNING: DATA RACE\nWrite at 0x1\n\nPrevious read at 0x1\n==================\n")
		t.Error("race detected during execution of test")
	case "skip":
		t.Skip()
	case "unavailable":
		testmark.Unavailable(t, "Terraform 9")
	}
}

func crash() { panic("broken") }

func parallelCases(t *testing.T, subtestFails, parentFails bool) {
	t.Run("serial", func(t *testing.T) { trace(t) })
	t.Run("good", func(t *testing.T) {
		t.Parallel()
		trace(t)
	})
	t.Run("bad", func(t *testing.T) {
		t.Parallel()
		if subtestFails {
			t.Error("broken")
		}
	})
	if parentFails {
		t.Error("broken")
	}
}

// serialCases fails the subtests whose letters are listed for this attempt.
func serialCases(t *testing.T, failing []string) {
	before, _ := os.ReadFile(filepath.Join(os.Getenv("SAMPLE_DIR"), "trace"))
	attempt := strings.Count(string(before), "TestFault:alone")
	for _, name := range []string{"a", "b", "c"} {
		t.Run(name, func(t *testing.T) {
			if attempt < len(failing) && strings.Contains(failing[attempt], name) {
				t.Error("broken")
			}
		})
	}
}

func TestLong(t *testing.T) {
	testmark.Long(t)
	trace(t)
}

func TestLongCases(t *testing.T) {
	t.Run("ab", func(t *testing.T) { trace(t) })
	for _, name := range []string{"a", "", "[x (y|z/1"} {
		t.Run(name, func(t *testing.T) {
			testmark.Long(t)
			if trace(t) && name == "a" && os.Getenv("SAMPLE_FAULT") == "long" {
				t.Error("broken")
			}
		})
	}
}
