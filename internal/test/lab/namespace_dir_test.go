package lab

import (
	"os"
	"os/exec"
	"testing"
)

func TestNamespaceCanBeRemovedAfterTheHostsFirstIPNetnsAdd(t *testing.T) {
	const isolated = "LVS_LAB_EMPTY_RUN"
	run := func(argv ...string) {
		t.Helper()
		if output, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", argv, err, output)
		}
	}
	if os.Getenv(isolated) == "" { // start again with an empty /run, as after a boot
		run("env", isolated+"=1", "unshare", "--mount", "sh", "-c", `mount -t tmpfs tmpfs /run && exec "$@"`, "sh",
			os.Args[0], "-test.run=^"+t.Name()+"$")
		return
	}
	ns, err := newNamespace("first")
	if err != nil {
		t.Fatal(err)
	}
	run("ip", "netns", "add", "second")
	if err := ns.remove(); err != nil {
		t.Error(err)
	}
}
