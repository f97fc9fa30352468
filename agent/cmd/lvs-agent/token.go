package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func tokenCommand() *cobra.Command {
	return commandGroup("token", "Create, list and revoke this director's API tokens", tokenCreateCommand(), tokenListCommand(), tokenRevokeCommand())
}

// commandGroup returns a command that only has subcommands, and fails for an unknown one.
func commandGroup(name, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	cmd.AddCommand(commands...)
	return cmd
}

// tokenSubcommand completes a command that works on the token file of agent.hcl.
func tokenSubcommand(cmd *cobra.Command, run func(tokenfile.File, []string) error) *cobra.Command {
	path := cmd.Flags().String("config", defaultConfigFile, "path to the configuration file")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		c, err := config.Load(*path)
		if err != nil {
			return err
		}
		if c.Auth == nil || c.Auth.TokenFile == "" {
			return fmt.Errorf("%s has no token file: set auth.token_file", *path)
		}
		return run(tokenfile.File{Path: c.Auth.TokenFile, StateDir: c.StateDir}, args)
	}
	return cmd
}

// tokenOptions are the flags of token create.
type tokenOptions struct {
	scope, expires, hash string
	services, networks   []string
}

func tokenCreateCommand() *cobra.Command {
	var o tokenOptions
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a token and print it",
		Long: "Create a token and print it on standard output. The director stores only its hash, and accepts it immediately.\n" +
			"Standard error has the command that adds the same token to the other directors. That command contains no secret.",
		Args: cobra.ExactArgs(1),
	}

	cmd.Flags().StringVar(&o.scope, "scope", "", "token scope: read or write (default: read)")
	cmd.Flags().StringSliceVar(&o.services, "virtual-server", nil, "let the token manage the real servers of this virtual server; repeatable")
	cmd.Flags().StringSliceVar(&o.networks, "network", nil, "with --virtual-server: a network that those real servers must be in; repeatable")
	cmd.Flags().StringVar(&o.expires, "expires", "", "expiry: a duration such as 90d, a date or an RFC 3339 time (default: never)")
	cmd.Flags().StringVar(&o.hash, "hash", "", "add the existing token with this hash, sha256:HEX, instead of creating one")
	cmd.MarkFlagsRequiredTogether("virtual-server", "network")
	cmd.MarkFlagsMutuallyExclusive("scope", "virtual-server")

	return tokenSubcommand(cmd, func(file tokenfile.File, args []string) error {
		secret := rand.Text()
		entry, flags, err := o.entry(args[0], cmp.Or(o.hash, tokenfile.Hash(secret)))
		if err == nil {
			err = file.Add(entry)
		}
		switch {
		case err != nil:
			return err
		case o.hash != "":
			fmt.Fprintf(cmd.OutOrStdout(), "this director accepts token %s\n", entry.Name)
			return nil
		}

		fmt.Fprintf(cmd.ErrOrStderr(), "The token is shown only once. To add it to the other directors, run this command on each:\n\n"+
			"    lvs-agent token create %s --hash %s\n\n", entry.Name+" "+flags, entry.Hash)
		_, err = fmt.Fprintln(cmd.OutOrStdout(), secret)
		return err
	})
}

// entry returns the entry for the file, and the flags that produce the same one at any time.
func (o tokenOptions) entry(name, hash string) (t spec.TokenInfo, flags string, err error) {
	if errs := spec.ValidateName(name); errs != nil {
		return t, "", errors.New(errs[0].Detail)
	}

	t = spec.TokenInfo{Name: name, Scope: cmp.Or(o.scope, "read"), Hash: hash}
	if t.Scope != "read" && t.Scope != "write" {
		return t, "", fmt.Errorf("--scope %q is invalid: use read or write, or --virtual-server and --network for a limited token", o.scope)
	}
	flags = "--scope " + t.Scope

	if o.services != nil || o.networks != nil {
		limit, err := grant.New(o.services, o.networks)
		if err != nil {
			return t, "", err
		}
		t.Scope = limit.String()
		flags = "--virtual-server " + strings.Join(o.services, ",") + " --network " + strings.Join(o.networks, ",")
	}

	if o.expires == "" {
		return t, flags, nil
	}
	t.Expires, err = parseMoment("--expires", o.expires, 1)
	if err == nil && !t.Expires.After(time.Now()) {
		err = fmt.Errorf("--expires %s is not in the future", o.expires)
	}
	return t, flags + " --expires " + t.Expires.UTC().Format(time.RFC3339), err
}

func tokenListCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List this director's tokens", Args: cobra.NoArgs}
	asJSON := cmd.Flags().Bool("json", false, "print JSON, one token per line")
	return tokenSubcommand(cmd, func(file tokenfile.File, _ []string) error {
		entries, err := file.List()
		if *asJSON {
			return errors.Join(err, view.PrintJSONLines(cmd.OutOrStdout(), entries))
		}
		if err == nil || entries != nil {
			view.PrintTokens(view.ScreenOf(cmd.OutOrStdout()), entries, time.Now())
		}
		return err
	})
}

func tokenRevokeCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "revoke NAME", Short: "Revoke a token on this director, and close its open streams", Args: cobra.ExactArgs(1)}
	return tokenSubcommand(cmd, func(file tokenfile.File, args []string) error {
		remaining, err := file.Revoke(args[0])
		if err != nil {
			return err
		}

		fmt.Fprintf(cmd.OutOrStdout(), "revoked %s on this director; run the same command on the others\n", spec.Printable(args[0]))
		if remaining == 0 {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: no token is left: create one with lvs-agent token create")
		}
		return nil
	})
}
