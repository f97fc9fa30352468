// Package agentinfo describes the agent to the tools that package it. It must not import the agent, which compiles only for
// Linux.
package agentinfo

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// File is the path in the repository of the Agent that `make generate` writes.
const File = "agent/packaging/generated.json"

// Agent is what the man pages, completions and installation scripts are made from.
type Agent struct {
	StateLayout int     `json:"state_layout"`
	Root        Command `json:"root"`
}

// Command is the documentation of a command and its subcommands.
type Command struct {
	Use      string    `json:"use"`
	Short    string    `json:"short"`
	Long     string    `json:"long,omitempty"`
	Example  string    `json:"example,omitempty"`
	Flags    []Flag    `json:"flags,omitempty"`
	Commands []Command `json:"commands,omitempty"`
}

// Flag is the documentation of a flag.
type Flag struct {
	Name      string `json:"name"`
	Shorthand string `json:"shorthand,omitempty"`
	Type      string `json:"type"`
	Default   string `json:"default,omitempty"`
	Implied   string `json:"implied,omitempty"` // the value if the flag has no argument
	Usage     string `json:"usage"`
	Inherited bool   `json:"inherited,omitempty"` // by subcommands
}

// Describe returns the visible part of a command tree.
func Describe(cmd *cobra.Command) Command {
	c := Command{Use: cmd.Use, Short: cmd.Short, Long: cmd.Long, Example: cmd.Example}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			c.Flags = append(c.Flags, Flag{
				Name: f.Name, Shorthand: f.Shorthand, Type: f.Value.Type(), Default: f.DefValue, Implied: f.NoOptDefVal,
				Usage: f.Usage, Inherited: cmd.PersistentFlags().Lookup(f.Name) != nil,
			})
		}
	})

	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			c.Commands = append(c.Commands, Describe(sub))
		}
	}
	return c
}

// Tree returns commands that have this documentation and do nothing.
func (c Command) Tree() *cobra.Command {
	cmd := &cobra.Command{Use: c.Use, Short: c.Short, Long: c.Long, Example: c.Example}
	cmd.Run = func(*cobra.Command, []string) {} // cobra documents only commands that can run

	for _, f := range c.Flags {
		flags := cmd.Flags()
		if f.Inherited {
			flags = cmd.PersistentFlags()
		}
		flags.AddFlag(&pflag.Flag{
			Name: f.Name, Shorthand: f.Shorthand, Value: typeOnly(f.Type), DefValue: f.Default, NoOptDefVal: f.Implied, Usage: f.Usage,
		})
	}

	for _, sub := range c.Commands {
		cmd.AddCommand(sub.Tree())
	}
	return cmd
}

// typeOnly is a flag value that stores nothing.
type typeOnly string

func (t typeOnly) Type() string   { return string(t) }
func (typeOnly) String() string   { return "" }
func (typeOnly) Set(string) error { return nil }
