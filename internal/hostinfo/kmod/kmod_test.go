package kmod

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestCheck(t *testing.T) {
	t.Parallel()
	root := fstest.MapFS{
		"proc/sys/kernel/osrelease":       {Data: []byte("6.1\n")},
		"sys/module/loaded/refcnt":        {},
		"lib/modules/6.1/modules.builtin": {Data: []byte("kernel/builtin.ko\n")},
		"lib/modules/6.1/modules.dep": {
			Data: []byte("kernel/ip_vs_rr.ko.xz: kernel/ip_vs.ko.xz\nkernel/deleted.ko:\n/opt/absolute.ko:\n"),
		},
		"lib/modules/6.1/kernel/ip_vs_rr.ko.xz": {},
	}
	for module, missing := range map[string]bool{
		"loaded": false, "builtin": false, "ip_vs_rr": false, "absolute": false, "ip_vs": true, "deleted": true,
	} {
		if err := check(root, module); (err != nil) != missing {
			t.Errorf("%s: got %v, want missing = %t", module, err, missing)
		}
	}
	delete(root, "lib/modules/6.1/modules.builtin")
	if err := check(root, "ip_vs"); err != nil {
		t.Errorf("the module may be built in, but got %v", err)
	}
}

func TestInstallAdvice(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ osRelease, kernel, want string }{
		{"ID=debian", "6.1.0-37-amd64", "apt install --reinstall linux-image-6.1.0-37-amd64"},
		{"ID=ubuntu\nID_LIKE=debian", "6.8.0-60-generic", "linux-modules-extra-6.8.0-60-generic"},
		{"ID=ubuntu\nID_LIKE=debian", "5.15.0-1029-kvm", "apt install linux-generic"},
		{"ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"", "6.12.0-55.el10_0.x86_64", "kernel-modules-extra-6.12.0-55.el10_0.x86_64"},
		{"ID=fedora", "6.14.0-63.fc42.x86_64", "dnf install kernel-modules-6.14.0-63.fc42.x86_64"},
		{"ID=ol\nID_LIKE=fedora", "5.15.0-3.el9uek.x86_64", "modules of kernel 5.15.0-3.el9uek.x86_64"},
		{"ID=alpine\nVARIANT_ID=debian", "6.6.1-0-virt", "modules of kernel 6.6.1-0-virt"},
	} {
		for _, file := range []string{"etc/os-release", "usr/lib/os-release"} {
			root := fstest.MapFS{file: {Data: []byte(c.osRelease)}, "proc/sys/kernel/osrelease": {Data: []byte(c.kernel + "\n")}}
			if got := installAdvice(root); !strings.Contains(got, c.want) {
				t.Errorf("%q in %s: got %q, want %q", c.osRelease, file, got, c.want)
			}
		}
	}
}
