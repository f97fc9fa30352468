package version

import "testing"

func TestIsUnsupported(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]bool{
		"0.1.0": true, "v0.8.2-3-g1234567": true, "0.9.0": true,
		Oldest: false, "0.11.0": false, "1.1.0": false, "dev": false, "0.0.0-20261219010629-c63244600000": false,
	} {
		if got := IsUnsupported(version); got != want {
			t.Errorf("%s: got %t", version, got)
		}
	}
}

func TestOf(t *testing.T) {
	t.Parallel()
	if got := Of("1.2.3"); got != "1.2.3" {
		t.Errorf("the linker set 1.2.3, and the version is %s", got)
	}
	for module, want := range map[string]string{
		"v1.2.3": "1.2.3",
		"v0.0.0-20261219010629-c63244600000+dirty": "0.0.0-20261219010629-c63244600000+dirty",
		"(devel)": "dev",
		"":        "dev",
	} {
		if got := ofModule(module); got != want {
			t.Errorf("module version %q: %s, want %s", module, got, want)
		}
	}
}
