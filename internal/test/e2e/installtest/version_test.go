package installtest

import (
	"regexp"
	"strings"
	"testing"
)

// smallProject creates ~/origin: a repository with the real build files around a program that links quickly.
const smallProject = `
mkdir -p origin/{agent,provider,internal/{tools,version}}; cd origin
cp "$CHECKOUT"/{GNUmakefile,LICENSE,.gitignore,.gitattributes} .; cp -r "$CHECKOUT"/internal/tools/{make,mirror-provider,release,select-go,source-version} internal/tools/
printf 'go1.27.3\n' >internal/version/patched-go
echo 0.4.0 >internal/tools/next-version
touch go.sum agent/file provider/file
printf 'module example\ngo 1.27\n' >go.mod
echo 'package main; var version string; func main() { println(version) }' >main.go
git init -q; git commit -qm empty --allow-empty; git add .; git commit -qm source
`

// smallProjectVersion is the provider version of that repository, which pins its own next version.
const smallProjectVersion = "0.3.20200102030405"

func TestVersionsOfASourceTree(t *testing.T) {
	t.Parallel()
	const (
		inArchive = `0\.3\.20200102030405 1577934245 0\.4\.0-dev\.20200102030405`
		commit    = `\+g[0-9a-f]{7}`
		unpack    = `mkdir src; git -C ~/origin archive HEAD | tar -xC src; cd src`

		later     = `export GIT_COMMITTER_DATE=2021-01-01T00:00:00Z; `
		release   = `cd origin; make record-release RELEASE=0.4.0 >/dev/null; ` + later + `git add .; git commit -qm release; `
		asRelease = `0\.4\.0 1577934245 0\.4\.0`
		changed   = `0\.4\.20210101000000 1609459200 0\.5\.0-dev\.20210101000000`
	)
	for name, c := range map[string]struct{ script, want string }{
		"clone":                   {`cd origin`, inArchive + commit},
		"shallow clone":           {`git clone -q --depth 1 "file://$HOME/origin" src; cd src`, inArchive + commit},
		"archive":                 {unpack, inArchive},
		"archive in a repository": {`cd origin; git tag v9.0.0; ` + unpack, inArchive},
		"tag":                     {`cd origin; git tag v1.2.0`, `1\.2\.0 1577934245 1\.2\.0`},
		"after a tag":             {`cd origin; git tag v1.2.0 HEAD~`, `1\.2\.20200102030405 1577934245 1\.3\.0-dev\.20200102030405` + commit},
		"modified tag": {`cd origin; git tag v1.2.0; touch -d 2100-01-01T00:00:00Z provider/new.go`,
			`1\.2\.21000101000000 4102444800 1\.3\.0-dev\.21000101000000` + commit + `\.dirty`},
		"release":                  {release, asRelease},
		"shallow clone of release": {release + `cd; git clone -q --depth 1 "file://$HOME/origin" src; cd src`, asRelease},
		"archive of release":       {release + `cd; ` + unpack, asRelease},
		"release with autocrlf":    {release + `cd; git clone -q -c core.autocrlf=true origin src; cd src`, asRelease},
		"docs, tests and results after release": {release + `mkdir -p docs agent/testdata internal/{test,tools/bench}
			touch docs/a.png agent/{README.md,a_test.go,testdata/a,.DS_Store} internal/{test/a.go,tools/bench/a.json}
			git add .; git commit -qm docs`, asRelease},
		"edit after release":        {release + `echo >>main.go; git commit -qam edit`, changed + commit},
		"rename after release":      {release + `git mv agent/file agent/other; git commit -qm move; cd; ` + unpack, changed},
		"build flags after release": {release + `echo >>GNUmakefile; git commit -qam edit`, changed + commit},
		"after an earlier tag":      {`cd origin; git tag v0.3.0 HEAD~`, inArchive + commit},
		"before a major release": {`cd origin; printf '1.0.0\r\n' >internal/tools/next-version; git -c core.safecrlf=false commit -qam next`,
			`0\.20200102030405\.0 1577934245 1\.0\.0-dev\.20200102030405` + commit},
		"before a patch release": {`cd origin; echo 0.4.1 >internal/tools/next-version; git commit -qam next`,
			`0\.4\.1-dev\.20200102030405 1577934245 0\.4\.1-dev\.20200102030405` + commit},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUser(t)
			u.run(t, smallProject)
			got := u.run(t, c.script+`
				make --eval 'show: ; @echo $(PROVIDER_VERSION) $$(internal/tools/source-version epoch) $(PACKAGE_VERSION)' show`)
			if !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
				t.Errorf("got %q, want %s", got, c.want)
			}
		})
	}
}

func TestRecordReleaseRejectsMistakes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.run(t, smallProject+`make record-release RELEASE=0.4.0`)
	u.reject(t, `make -C origin record-release`, "is not a version")
	u.reject(t, `make -C origin record-release RELEASE=0.3.9`, "older than the last release")
	u.reject(t, `touch origin/agent/new.go; make -C origin record-release RELEASE=0.5.0`, "uncommitted changes")
	u.run(t, `cat origin/internal/tools/last-release`, "0.4.0 ")
}

func TestAnInstalledVersionNeverChanges(t *testing.T) {
	t.Parallel()
	const checksums = `find .terraform.d -type f -exec sha256sum {} + | sort`
	u := newUser(t)
	u.run(t, smallProject+`make install`)
	before := u.run(t, checksums, smallProjectVersion, "THIRD_PARTY_LICENSES")
	u.run(t, `mkdir src; git -C origin archive HEAD | tar -xC src; make -C src install`)
	u.reject(t, `cd src; sed -i s/println/print/ main.go; make install PROVIDER_VERSION=`+smallProjectVersion, "different build")
	if after := u.run(t, checksums); after != before {
		t.Errorf("installed files changed from\n%s\nto\n%s", before, after)
	}
}

func TestAMirrorDoesNotDependOnTheBuildHost(t *testing.T) {
	t.Parallel()
	const list = `; cd bin; find mirror -printf '%p %m\n' -type f -exec sha256sum {} + | sort`
	u := newUser(t)
	want := u.run(t, "umask 022"+smallProject+`make mirror`+list, "LICENSE 644")
	got := u.run(t, `umask 077; git clone -q origin src; cd src
		TZ=JST-9 GOOS=windows GOARCH=386 GOAMD64=v3 GOARM64=v9.0 GOEXPERIMENT=none GOFIPS140=latest make mirror`+list)
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestInstallExplainsWhatInitWouldNotFind(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	if output := u.run(t, smallProject+`TF_CLI_CONFIG_FILE=~/missing make install`); strings.Contains(output, "warning") ||
		strings.Contains(output, "required_providers") {
		t.Errorf("needless advice:\n%s", output)
	}
	u.run(t, `TF_CLI_CONFIG_FILE="$CHECKOUT/examples/quickstart/dev.tfrc" make -C origin install`, "dev.tfrc hides")
	u.run(t, `make -C origin install PROVIDER_VERSION=0.0.9`, `set version = "0.0.9"`)
	for _, version := range []string{"dev", "v1.0.0", "0.0.0", "1.0.0+5"} {
		u.reject(t, `make -C origin install PROVIDER_VERSION=`+version, "cannot select")
	}
	u.reject(t, `make -C origin mirror MIRROR_PLATFORMS=linux/amd64`, "not a platform")
}
