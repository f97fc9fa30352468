package config

import (
	"fmt"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclparse"
)

// Program is a block that overrides the default script privileges for one program.
//
// An error in the block affects only that program. The director can run without it, so Parse does not reject the file.
type Program struct {
	// Path is the program's absolute path, as in commands.
	Path string
	// Place is the block's position, such as agent.hcl:12.
	Place string
	programSettings
	// Mistake is the block's parse error, including its line, or nil.
	Mistake error
}

// programSettings are what a program block may contain.
type programSettings struct {
	// User runs the program. It defaults to Scripts.User.
	User string `hcl:"user,optional"`
	// Capabilities are names such as net_admin. If nil, the program has those of its user.
	Capabilities []string `hcl:"capabilities,optional"`
	// Arguments is the only argument list that is allowed. nil allows any.
	Arguments []string `hcl:"arguments,optional"`
	// Allow replaces Arguments for a program with several argument lists.
	Allow []ProgramCall `hcl:"allow,block"`
	// HostEnvironment runs the program outside the service's sandbox when it is a hook.
	HostEnvironment bool `hcl:"host_environment,optional"`
}

// ProgramCall is an allow block: one argument list of a program.
type ProgramCall struct {
	Arguments []string `hcl:"arguments"`
	// User and Capabilities override those of the program block if they are set.
	User         string   `hcl:"user,optional"`
	Capabilities []string `hcl:"capabilities,optional"`
}

// programBlocks are the blocks that decode reads one by one.
var programBlocks = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "program", LabelNames: []string{"path"}}}}

// decode parses a configuration file. The diagnostics exclude errors in program blocks.
func decode(path string, src []byte, into *file) ([]Program, hcl.Diagnostics) {
	parse := hclparse.NewParser().ParseHCL
	if filepath.Ext(path) == ".json" {
		parse = hclparse.NewParser().ParseJSON
	}
	parsed, diagnostics := parse(src, path)
	if diagnostics.HasErrors() {
		return nil, diagnostics
	}

	content, rest, diags := parsed.Body.PartialContent(programBlocks)
	diagnostics = gohcl.DecodeBody(rest, nil, into)

	var programs []Program
	for _, block := range content.Blocks {
		p := Program{Path: block.Labels[0], Place: fmt.Sprintf("%s:%d", path, block.DefRange.Start.Line)}
		if errs := gohcl.DecodeBody(block.Body, nil, &p.programSettings); errs.HasErrors() {
			p.Mistake = explain(path, errs[:1])
		}
		programs = append(programs, p)
	}

	// These diagnostics are about program blocks without a path, or with two.
	for _, d := range diags {
		programs = append(programs, Program{Mistake: explain(path, hcl.Diagnostics{d})})
	}
	return programs, diagnostics
}
