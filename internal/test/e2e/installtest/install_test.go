package installtest

import (
	"cmp"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	guide = "templates/guides/installation.md.tmpl"
	// copyCheckout creates ~/origin, a repository with the checkout's current sources. They count as unreleased whatever the
	// checkout is, so that each commit has a version of its own. The provider rejects an agent before version.Oldest.
	copyCheckout = `mkdir origin; cd origin
		cp -r "$CHECKOUT"/{GNUmakefile,LICENSE,.gitignore,go.mod,go.sum,main.go,agent,internal,provider,examples} .
		rm internal/tools/last-release; echo 0.11.0 >internal/tools/next-version
		git init -q; git add .; git commit -qm source`
	// cli makes the documented commands run the tool under test.
	cli = `terraform() { "$CLI" "$@"; }` + "\n"
	// applyModule applies a module from a git URL to an in-memory director.
	applyModule = cli + `"$AGENT" run --dev --listen "${LVS_ENDPOINT#http://}" &
mkdir work; cd work
cat >main.tf <<END
module "web" {
  source            = "git::file://$ORIGIN//examples/modules/ha-service"
  name              = "web"
  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { default = 150 }
  servers           = { "192.0.2.21:80" = {} }
}
END
terraform init; terraform apply; terraform plan -detailed-exitcode; "$AGENT" status; kill $!; wait`
)

// codeBlock returns the code block of a document that contains the text.
func codeBlock(t *testing.T, document, text string) string {
	t.Helper()
	for i, block := range strings.Split(read(t, filepath.Join(root, document)), "```") {
		if _, code, _ := strings.Cut(block, "\n"); i%2 == 1 && strings.Contains(code, text) {
			return code
		}
	}
	t.Fatalf("%s has no code block with %q", document, text)
	return ""
}

func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

func TestInstallationAsDocumented(t *testing.T) {
	testmark.Long(t)
	publisher := newUser(t)
	publisher.run(t, copyCheckout+`; make build mirror MIRROR='~/shared mirror'`)
	origin := filepath.Join(publisher.home, "origin")
	for _, name := range []string{"terraform", "tofu"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tool, err := exec.LookPath(cmp.Or(os.Getenv(strings.ToUpper(name)), name))
			if err != nil {
				testmark.Unavailable(t, name)
			}
			newcomer := func(t *testing.T) *user {
				return newUser(t, "CLI="+tool, "ORIGIN="+origin, "AGENT="+origin+"/bin/lvs-agent", "LVS_ENDPOINT=http://"+freeAddress(t))
			}
			t.Run("git URL", func(t *testing.T) {
				if name == "tofu" {
					testmark.Full(t, "tofu/source archive", "terraform/git URL")
				}
				u := newcomer(t)
				followReadme(t, u)
				u.run(t, applyModule, commitVersion, "192.0.2.21")
				upgrade(t, u)
			})
			t.Run("source archive", func(t *testing.T) {
				if name == "terraform" {
					testmark.Full(t, "tofu/source archive", "terraform/git URL")
				}
				u := newcomer(t)
				u.run(t, `mkdir src; git -C "$ORIGIN" archive HEAD | tar -xC src; make -C src install; rm -r src`)
				u.run(t, applyModule, commitVersion, "192.0.2.21")
				u.run(t, cli+`grep -v notify "$ORIGIN/agent/keepalived/testdata/balancing.conf" >keepalived.conf
					"$AGENT" convert d1=keepalived.conf --out converted
					cd converted; terraform init; terraform validate`, commitVersion)
			})
			t.Run("mirror", func(t *testing.T) { useMirror(t, newcomer(t), filepath.Join(publisher.home, "shared mirror")) })
		})
	}
}

// followReadme runs the commands of the README and of its quickstart in a shallow clone, and compares the plan. Only the
// agent's port differs.
func followReadme(t *testing.T, u *user) {
	t.Helper()
	const documented = "http://127.0.0.1:8443"
	const quickstart = "examples/quickstart/README.md"
	commands := codeBlock(t, "README.md", "terraform init") +
		codeBlock(t, quickstart, "terraform plan") +
		codeBlock(t, quickstart, "terraform apply") +
		codeBlock(t, "README.md", "kill ")
	commands = strings.NewReplacer("--dev", `--dev --listen "${LVS_ENDPOINT#http://}"`, documented, "$LVS_ENDPOINT").Replace(commands)

	output := u.run(t, cli+`git clone -q --depth 1 "file://$ORIGIN" src; cd src
		sed -i "s,`+documented+`,$LVS_ENDPOINT," examples/quickstart/main.tf
		export TF_CLI_ARGS=-no-color
		`+commands+`wait`, commitVersion, "Resources: 5 added", "all is well", "Resources: 0 added, 1 changed")

	if plan := codeBlock(t, quickstart, "will be updated in-place"); !strings.Contains(essence(output), essence(plan)) {
		t.Errorf("the README shows the plan\n%s\nbut its commands print:\n%s", plan, output)
	}
}

var unchanged = regexp.MustCompile(`\d+ unchanged \w+`)

// essence removes what the README's plan is not about: the number of other attributes, and the width of columns.
func essence(plan string) string {
	return strings.Join(strings.Fields(unchanged.ReplaceAllString(plan, "unchanged")), " ")
}

// upgrade installs a later commit. The lock file must keep working until init -upgrade.
func upgrade(t *testing.T, u *user) {
	t.Helper()
	u.run(t, `cd src; GIT_COMMITTER_DATE=2021-01-01T00:00:00Z git commit -qam later; make install`)
	u.run(t, cli+`cd work; terraform validate; rm -r .terraform; terraform init -lockfile=readonly`, commitVersion)
	u.run(t, cli+`cd work; terraform init -upgrade; terraform validate`, "0.10.20210101000000")
}

// useMirror follows the guide's section for teams, with this platform.
func useMirror(t *testing.T, u *user, mirror string) {
	t.Helper()
	const documented = "/srv/terraform-mirror"
	config := strings.ReplaceAll(codeBlock(t, guide, "filesystem_mirror"), documented, mirror)
	if err := os.WriteFile(filepath.Join(u.home, ".terraformrc"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	u.run(t, applyModule, commitVersion, "192.0.2.21")
	lock := strings.NewReplacer(documented, "'"+mirror+"'", "linux_amd64", runtime.GOOS+"_"+runtime.GOARCH, "-platform=darwin_arm64", "").
		Replace(codeBlock(t, guide, "providers lock"))
	u.run(t, cli+"cd work; rm .terraform.lock.hcl\n"+lock+"terraform init -lockfile=readonly", commitVersion)
}
