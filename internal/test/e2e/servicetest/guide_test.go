package servicetest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// guide runs the commands of a page of the documentation, each on the host that its prompt names: d1#, rs1# and so on, or $
// for the one with Terraform.
type guide struct {
	machines map[string]*machine.Machine
	shell    *director.Terraform
	// set are the lines so far that set variables or change the directory.
	set []string
}

// newGuide returns a guide for these VMs. The Terraform host has a copy of the directory, and works in it.
func newGuide(t *testing.T, admin *lab.Host, dir string, machines ...*machine.Machine) guide {
	t.Helper()
	programs := t.TempDir()
	for name, file := range map[string]string{"terraform": terraformBinary(t), "lvs-agent": lab.Program("lvs-agent")} {
		if err := os.Symlink(file, filepath.Join(programs, name)); err != nil {
			t.Fatal(err)
		}
	}
	g := guide{machines: map[string]*machine.Machine{}}
	for _, m := range machines {
		g.machines[m.Name()] = m
	}
	var err error
	if g.shell, err = director.InstallTerraform(admin, "bash", lab.Program("terraform-provider-lvs"), dir, t.TempDir(), nil); err != nil {
		t.Fatal(err)
	}
	g.shell.Setenv("PATH", programs+":"+os.Getenv("PATH"))
	g.shell.Setenv("TF_CLI_ARGS_apply", "-auto-approve -no-color")
	home := t.TempDir()
	must(t, os.Mkdir(filepath.Join(home, ".terraform.d"), 0o700)) // as after make install
	g.shell.Setenv("HOME", home)
	return g
}

func terraformBinary(t *testing.T) string {
	t.Helper()
	path, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	must(t, err)
	return path
}

// guideStep is a section of the page with commands.
type guideStep struct {
	title    string
	commands []guideCommand
}

// guideCommand is a command in the page, with its prompt and expected output.
type guideCommand struct {
	prompt, line, prints string
	// transcript has the lines below the command in its code block.
	transcript string
}

// guideSteps returns the sections of a page that have commands.
func guideSteps(t *testing.T, page string) (steps []guideStep) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, sections, _ := strings.Cut(string(text), "\n## ")
	for section := range strings.SplitSeq(sections, "\n## ") {
		title, body, _ := strings.Cut(section, "\n")
		step := guideStep{title: title}
		inBlock, afterCommand := false, false
		for line := range strings.Lines(strings.ReplaceAll(body, "\\\n", "")) {
			line = strings.TrimSpace(line)
			if strings.HasPrefix(line, "```") {
				inBlock, afterCommand = !inBlock, false
				continue
			}
			if prompt, command, ok := strings.Cut(line, " "); inBlock && ok && isPrompt.MatchString(prompt) {
				command, prints, _ := strings.Cut(command, "  # ")
				step.commands = append(step.commands, guideCommand{prompt: prompt, line: strings.TrimSpace(command), prints: prints})
				afterCommand = true
			} else if afterCommand {
				step.commands[len(step.commands)-1].transcript += line + "\n"
			}
		}
		if len(step.commands) > 0 {
			steps = append(steps, step)
		}
	}
	if len(steps) == 0 {
		t.Fatalf("%s has no commands", page)
	}
	return steps
}

// stepCommands returns the commands of the sections with these titles.
func stepCommands(t *testing.T, page string, titles ...string) (all []guideCommand) {
	t.Helper()
	steps := guideSteps(t, page)
	for _, title := range titles {
		i := slices.IndexFunc(steps, func(step guideStep) bool { return step.title == title })
		if i < 0 {
			t.Fatalf("%s has no commands under %q", page, title)
		}
		all = append(all, steps[i].commands...)
	}
	return all
}

var isPrompt = regexp.MustCompile(`^((d|rs)\d#|\$)$`)

// run runs a command, and returns what it prints. A command must fail if the page shows an error for it.
func (g *guide) run(t *testing.T, c guideCommand) (output string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
	defer cancel()
	var err error
	if c.prompt == "$" {
		line := withoutSSH(c.line, func(host, script string) string { return shell(t, g.machines[host], "cd /root\n"+script) })
		output, err = g.shell.Run(ctx, "-ec", strings.Join(append(g.set, line), "\n"))
		if strings.HasPrefix(line, "export ") || strings.HasPrefix(line, "cd ") {
			g.set = append(g.set, line)
		}
	} else {
		output, err = g.machines[strings.TrimSuffix(c.prompt, "#")].Output(ctx, "sh", "-ec", "cd /root\n"+strings.Replace(c.line, "apt install", "apt install --yes", 1))
	}
	if (err != nil) != strings.HasPrefix(c.prints, "Error:") {
		t.Fatalf("%s: %v\n%s", c.line, err, output)
	}
	if !strings.Contains(output, c.prints) {
		t.Fatalf("%s does not print %q:\n%s", c.line, c.prints, output)
	}
	return output
}

// sshCall matches a command that the Terraform host runs on a director.
var sshCall = regexp.MustCompile(`ssh (?:-t )?(d\d) '([^']*)'`)

// withoutSSH runs a line's remote commands in order, and replaces each with one that prints its output. Lab VMs have neither SSH
// nor sudo, so package procedures covers those.
func withoutSSH(line string, runOn func(host, script string) string) string {
	return sshCall.ReplaceAllStringFunc(line, func(call string) string {
		match := sshCall.FindStringSubmatch(call)
		script := fmt.Sprintf("sudo() { \"$@\"; }\n(%s) >ssh.out\nbase64 -w0 ssh.out\nrm ssh.out", match[2])
		return fmt.Sprintf("base64 -d <<<'%s'", runOn(match[1], script))
	})
}
