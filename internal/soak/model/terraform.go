package model

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

const requirements = `terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
`

// launcher runs Terraform outside the guest, with little CPU and at a lower priority than the directors. Terraform
// rewrites a local state in place, so a kill can leave it empty. An operator would then restore the backup.
const launcher = `#!/bin/sh
[ -s terraform.tfstate ] || [ ! -s terraform.tfstate.backup ] || cp terraform.tfstate.backup terraform.tfstate
GOGC=800 GOMAXPROCS=1 TF_DISABLE_PLUGIN_TLS=1 exec nice -n 5 %q "$@"
`

const planFile = "saved.tfplan"

// terraform is the working directory of a site.
type terraform struct {
	*director.Terraform
	parallelism int
	// onChange is called whenever Terraform begins to change a resource.
	onChange func()
}

func newTerraform(s *site, p Programs, parallelism int) (*terraform, error) {
	source, binary := filepath.Join(s.Agent.Dir, "source"), filepath.Join(s.SharedDir, "terraform")
	certFile, keyFile, err := s.Agent.CA.Issue("client")
	err = errors.Join(err, os.Mkdir(source, 0o700), os.WriteFile(binary, fmt.Appendf(nil, launcher, p.Terraform), 0o700))
	for _, file := range []string{s.Agent.CA.File(), certFile, keyFile} {
		err = errors.Join(err, os.Link(file, filepath.Join(source, filepath.Base(file))))
	}
	if err != nil {
		return nil, err
	}
	operator, err := s.AddHost("operator", 2)
	if err != nil {
		return nil, err
	}
	t, err := director.DevelopTerraform(operator, binary, p.Provider, source, s.SharedDir, nil)
	if err != nil {
		return nil, err
	}
	var endpoints []string
	for _, d := range s.directors {
		endpoints = append(endpoints, d.name+"="+d.Endpoint)
	}
	t.Setenv("LVS_DIRECTORS", strings.Join(endpoints, ","))
	t.Setenv("LVS_TOKEN", s.Agent.Token)
	t.Setenv("LVS_CA_CERT_FILE", "ca.pem")
	return &terraform{t, parallelism, func() {}}, nil
}

func (t *terraform) write(c edit.Config) error {
	return os.WriteFile(filepath.Join(t.Dir(), "main.tf"), []byte(requirements+c.HCL()), 0o600)
}

// result is the outcome of a Terraform command.
type result struct {
	output string
	err    error
}

func (t *terraform) run(ctx context.Context, command string, arguments ...string) result {
	ctx, cancel := context.WithTimeout(ctx, lab.Patience)
	defer cancel()
	output := &transcript{onChange: t.onChange}
	err := t.Stream(ctx, output, append([]string{command, fmt.Sprintf("-parallelism=%d", t.parallelism)}, arguments...)...)
	return result{output.String(), err}
}

func (t *terraform) apply(ctx context.Context) result {
	return t.run(ctx, "apply", "-auto-approve")
}

func (t *terraform) savePlan(ctx context.Context) result {
	return t.run(ctx, "plan", "-out="+planFile)
}

func (t *terraform) applySaved(ctx context.Context) result {
	return t.run(ctx, "apply", planFile)
}

// applyAndKill sends SIGKILL to Terraform and the provider some time after they begin their first change.
func (t *terraform) applyAndKill(ctx context.Context, after time.Duration) result {
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	doomed := *t
	doomed.onChange = func() {
		t.onChange()
		time.AfterFunc(after, kill)
	}
	return doomed.apply(ctx)
}

var changeBegins = regexp.MustCompile(`: (Creating|Modifying|Destroying)\.\.\.`)

// transcript collects Terraform's output.
type transcript struct {
	lab.LogBuffer
	onChange func()
}

func (t *transcript) Write(p []byte) (int, error) {
	if changeBegins.Match(p) {
		t.onChange()
	}
	return t.LogBuffer.Write(p)
}

var sourceExcerpt = regexp.MustCompile(`(?m)^ +(on main.tf|\d+:).*$`)

// firstError returns the beginning of Terraform's first error, on one line.
func (r result) firstError() string {
	_, text, found := strings.Cut(r.output, "\nError: ")
	if !found {
		return fmt.Sprint(r.err)
	}
	text, _, _ = strings.Cut(text, "\nError: ")
	return fmt.Sprintf("%.500s", strings.Join(strings.Fields(sourceExcerpt.ReplaceAllString(text, "")), " "))
}
