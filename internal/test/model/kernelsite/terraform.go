package kernelsite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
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
	directors   string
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
	return &terraform{t, parallelism, strings.Join(endpoints, ",")}, nil
}

func (t *terraform) Directors() string { return t.directors }

func (t *terraform) Write(hcl string, sources ...edit.Source) error {
	if slices.ContainsFunc(sources, func(s edit.Source) bool { return s.Takes > 0 }) {
		return onlySimulated("a slow source")
	}

	return os.WriteFile(filepath.Join(t.Dir(), "main.tf"), []byte(requirements+hcl), 0o600)
}

func (t *terraform) run(ctx context.Context, onChange func(), command, argument string) model.Result {
	ctx, cancel := context.WithTimeout(ctx, lab.Patience)
	defer cancel()
	output := &transcript{onChange: onChange}
	err := t.Stream(ctx, output, command, fmt.Sprintf("-parallelism=%d", t.parallelism), argument)
	return model.Result{Output: output.String(), Err: err}
}

func (t *terraform) SavePlan(ctx context.Context) model.Result {
	return t.run(ctx, func() {}, "plan", "-out="+planFile)
}

func (t *terraform) HasChanges(ctx context.Context) (bool, model.Result) {
	changes, plan, err := t.Terraform.HasChanges(ctx)
	return changes, model.Result{Output: plan, Err: err}
}

func (t *terraform) Apply(ctx context.Context, saved bool, onChange func()) model.Result {
	if saved {
		return t.run(ctx, onChange, "apply", planFile)
	}
	return t.run(ctx, onChange, "apply", "-auto-approve")
}

func (*terraform) ApplyInContainer(context.Context, func()) model.Result {
	return model.Result{Err: onlySimulated("run IDs that repeat")}
}

func (*terraform) Checkout() (model.Terraform, error) {
	return nil, onlySimulated("a second working directory")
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
