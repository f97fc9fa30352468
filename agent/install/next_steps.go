package install

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/container"
)

// credentialsDir is where the Terraform host keeps the token. `make install` creates it, and it is outside any checkout.
const credentialsDir = "~/.terraform.d/"

// NextSteps describes what Make has created, and what to do next.
func (d Director) NextSteps() string {
	d = d.absolute()
	text := fmt.Sprintf("Created the files in %s for director %s, which listens on %s.\n\n", d.Dir, d.Name, d.Address)
	if d.isFirst() {
		text += d.TerraformSteps()
	} else {
		text += fmt.Sprintf("Its entry in the directors of the Terraform provider block is:\n\n%s", d.providerEntry())
	}
	if commands := d.commands(); commands != nil {
		text += "\nNext:\n\n    " + strings.Join(commands, "\n    ") + "\n"
	}
	return text
}

// TerraformSteps describes how to connect Terraform to the first director and the others.
func (d Director) TerraformSteps(others ...Director) string {
	var entries strings.Builder
	for _, member := range append([]Director{d}, others...) {
		entries.WriteString(member.providerEntry())
	}

	return fmt.Sprintf(`On the host that runs Terraform, copy the credentials:

    %s

Then configure the provider:

provider "lvs" {
  directors = {
%s  }
  ca_cert_file = %q
  token_file   = %q
}
`, d.copyCredentials(), &entries, credentialsDir+caFile, credentialsDir+tokenFile)
}

// copyCredentials returns a command that needs no root login. sudo may prompt for a password, which takes a terminal, and a
// terminal cannot carry the archive. So a second connection fetches it.
func (d Director) copyCredentials() string {
	return fmt.Sprintf(`ssh -t %[1]s 'umask 077; sudo tar -cC %[2]s %[3]s %[4]s >lvs.tar' && \
      ssh %[1]s 'cat lvs.tar; rm lvs.tar' | tar -xof - -C %[5]s`,
		d.Address.Addr(), d.absolute().Dir, caFile, tokenFile, strings.TrimSuffix(credentialsDir, "/"))
}

func (d Director) absolute() Director {
	if dir, err := filepath.Abs(d.Dir); err == nil {
		d.Dir = dir
	}
	return d
}

func (d Director) providerEntry() string {
	return fmt.Sprintf("    %s = { endpoint = \"https://%s\" }\n", hclKey(d.Name), d.Address)
}

var hclIdentifier = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]*$`)

// hclKey quotes a name that Terraform would otherwise take for a reference, a number or a keyword.
func hclKey(name string) string {
	if hclIdentifier.MatchString(name) && !slices.Contains([]string{"for", "null", "true", "false"}, name) {
		return name
	}
	return strconv.Quote(name)
}

// commands returns the commands that start the director and admit the next one.
func (d Director) commands() (all []string) {
	const enable = "systemctl enable --now lvs-agent"
	admit := "lvs-agent admit"
	_, _, hasServiceUser := d.serviceIDs()

	switch {
	case d.Starts:
	case container.Inside():
		all = []string{"docker compose up --detach    # or install the static pod"}
		admit = "docker exec lvs-agent " + admit
	case hasServiceUser:
		all = []string{enable}
	case d.isDefaultDir(): // there is no package
		all = []string{"systemd-sysusers", fmt.Sprintf("cd %s && chown %s: %s", d.Dir, serviceUser, strings.Join(AgentFiles(), " ")), enable}
	default:
		all = []string{"lvs-agent run --config " + filepath.Join(d.Dir, ConfigFile)}
		admit += " --dir " + d.Dir
	}

	if d.isFirst() {
		all = append(all, admit+"    # lets another director join")
	}
	return all
}
