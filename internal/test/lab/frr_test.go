package lab

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestFRRStartsOnAHostThatHasItsGroups(t *testing.T) {
	if FindFRR() != nil {
		testmark.Unavailable(t, "FRR")
	}
	router := Start(t).Host(t, "router", "192.0.2.1/24")
	groups := filepath.Join(t.TempDir(), "group")
	if err := os.WriteFile(groups, []byte("root:x:0:\nfrrvty:x:990:frr\nfrr:x:991:\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := onOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
			return err
		}
		if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
			return err
		}
		if err := unix.Mount(groups, "/etc/group", "", unix.MS_BIND, ""); err != nil {
			return err
		}
		frr, err := router.StartFRR(t.Context(), "")
		if err == nil {
			_, err = frr.Run(t.Context(), "zebra", "show version")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
