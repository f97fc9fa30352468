package installtest

import (
	"strings"
	"testing"
)

// userWithFakeGo returns a user whose ~/go has the version $INSTALLED. It logs downloads, which fail if $OFFLINE is set.
func userWithFakeGo(t *testing.T, env ...string) *user {
	t.Helper()
	u := newUser(t, append(env, "GOTOOLCHAIN=local", "MAKEFLAGS=", "GOPROXY=")...)
	u.run(t, smallProject+`touch ~/downloads ~/go; chmod +x ~/go; cat >~/go <<'END'
#!/bin/sh -e
[ "$GOTOOLCHAIN" != local ] || exec echo "$INSTALLED"
if [ ! -e ~/cached ]; then
  [ "$GOPROXY" != off ]
  echo "$GOTOOLCHAIN" >>~/downloads
  [ -z "$OFFLINE" ]
  touch ~/cached
fi
echo "$GOTOOLCHAIN"
END`)
	return u
}

func TestOnlyDistributedBuildsRequireTheDownload(t *testing.T) {
	t.Parallel()
	const makeCommand = `make -C origin -s GO=~/go --eval 'outer: ; @$(MAKE) $(INNER)' `
	u := userWithFakeGo(t, "INSTALLED=go1.26.8", "OFFLINE=1")

	u.run(t, makeCommand+`help help-all clean; make -C origin GO=~/go; test ! -s downloads`)

	if output := u.run(t, makeCommand+"outer INNER=build"); strings.Count(output, "warning: could not download") != 1 {
		t.Errorf("want one warning:\n%s", output)
	}

	for _, goal := range []string{"packages", "container", "mirror", "release", "outer INNER=container"} {
		u.reject(t, makeCommand+"-o needed -o terraform -o tofu "+goal, "add GOTOOLCHAIN=local")
	}
	u.run(t, makeCommand+"outer INNER=container GOTOOLCHAIN=local")
	u.run(t, makeCommand+"outer INNER='container GOTOOLCHAIN=local'")
}

func TestMakeReplacesOnlyAVulnerableToolchain(t *testing.T) {
	t.Parallel()
	const (
		kept, replaced = "local", "go1.27.3"
		show           = ` make -C origin -s GO=~/go --eval 'show: ; @echo $$GOTOOLCHAIN' show`
	)
	u := userWithFakeGo(t)
	u.run(t, "INSTALLED=go1.26.8"+show, "downloading "+replaced)

	for installed, want := range map[string]string{
		"go1.26.8": replaced, "go1.26.10": replaced, "go1.27rc1": replaced, "go1.27.2": replaced,
		"go1.27.3": kept, "go1.27.4 (Red Hat 1.27.4-1)": kept, "go1.27.10": kept, "go1.28.0": kept,
	} {
		if got := u.run(t, "INSTALLED='"+installed+"'"+show); got != want {
			t.Errorf("with %s, GOTOOLCHAIN is %q, want %s", installed, got, want)
		}
	}

	if got := u.run(t, "INSTALLED=go1.26.8"+show+" GOTOOLCHAIN=local"); got != kept {
		t.Errorf("GOTOOLCHAIN on the command line became %q", got)
	}
}
