package soak

import (
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

//go:embed terraform
var terraformFiles embed.FS

// configuration is a Terraform configuration whose objects are renamed and moved.
type configuration struct {
	terraform *director.Terraform
	clock     *clock
	variables string // path of the variables file

	mu      sync.Mutex // held while Terraform runs
	wanted  wanted
	applied bool   // the last apply succeeded
	output  string // of the last apply
	applies int
}

// wanted holds the configuration's input variables, named as in variables.tf.
type wanted struct {
	Keyed  map[string]int `json:"keyed"`  // port of each server, by its key in Terraform
	Listed []int          `json:"listed"` // ports of servers that Terraform counts
}

func newConfiguration(on *fixture.Site, k *clock, p Programs) (*configuration, error) {
	dir := on.SharedDir
	files, err := fs.Sub(terraformFiles, "terraform")
	if err != nil {
		return nil, err
	}
	source := filepath.Join(dir, "terraform")
	if err := os.CopyFS(source, files); err != nil {
		return nil, err
	}
	c := &configuration{
		clock:     k,
		variables: filepath.Join(dir, "wanted.tfvars.json"),
		wanted:    wanted{Keyed: map[string]int{"a": 2001, "b": 2002, "c": 2003}, Listed: []int{3001, 3002, 3003}},
	}
	c.terraform, err = director.DevelopTerraform(on.Client, p.Terraform, p.Provider, source, filepath.Join(dir, "terraform-work"),
		on.TerraformVariables())
	return c, err
}

// applyTimeout is far longer than an apply takes when the directors respond.
const applyTimeout = 90 * time.Second

// change edits the variables and applies them. The apply is expected to fail while a director is down.
func (c *configuration) change(ctx context.Context, how func(*wanted)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	how(&c.wanted)
	return c.apply(ctx)
}

// finish retries a failed apply.
func (c *configuration) finish(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.applied {
		return nil
	}
	if err := c.apply(ctx); err != nil {
		return err
	}
	if !c.applied {
		return fmt.Errorf("the directors are well, and still terraform apply fails:\n%s", errorsOf(c.output))
	}
	return nil
}

func (c *configuration) apply(ctx context.Context) error {
	text, err := json.Marshal(c.wanted)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.variables, text, 0o600); err != nil {
		return err
	}
	ctx, cancel := c.clock.WithTimeout(ctx, applyTimeout)
	defer cancel()
	c.output, err = c.terraform.Run(ctx, "apply", "-auto-approve", "-var-file="+c.variables)
	if ctx.Err() != nil {
		c.output += "\nError: " + context.Cause(ctx).Error()
	}
	c.applied = err == nil
	c.applies++
	return nil
}

// errorsOf returns what Terraform printed from its first error on.
func errorsOf(output string) string {
	if at := strings.Index(output, "Error: "); at >= 0 {
		return output[at:]
	}
	return output
}
