// Command check-release checks the files of a release as a registry and Terraform use them.
// GPG_FINGERPRINT names the key that has signed it. `make release-check` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/version"
)

func main() {
	if err := run(context.Background(), os.Args); err != nil {
		fmt.Fprintln(os.Stderr, "check-release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet(args[0], flag.ExitOnError)
	provider := flags.String("provider",
		"linux_amd64,linux_arm64,darwin_amd64,darwin_arm64,windows_amd64,windows_arm64", "the provider's `platforms`")
	agent := flags.String("agent", "linux_amd64,linux_arm64", "the agent's `platforms`")
	manifest := flags.String("manifest", "terraform-registry-manifest.json", "the `file` that is published as "+
		"the manifest")
	packages := flags.String("packages", "bin/packages", "the `directory` with the agent's packages")
	images := flags.String("images", "", "also check the container images in this `directory`")
	sboms := flags.Bool("sbom", true, "whether there are lists of what each archive is made of")
	terraform := flags.String("terraform", "", "also install the provider with this `binary`, in an empty home directory")
	tofu := flags.String("tofu", "", "the same with OpenTofu's `binary`")
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	if flags.NArg() != 1 {
		return errors.New("name the directory with the files of a release, such as dist")
	}
	registryManifest, err := os.ReadFile(*manifest)
	if err != nil {
		return err
	}
	r, err := open(os.DirFS(flags.Arg(0)), os.DirFS(*packages), registryManifest)
	if err != nil {
		return err
	}
	r.goUpgrade = version.GoUpgrade
	r.check(strings.Split(*provider, ","), strings.Split(*agent, ","), *sboms)
	for _, platform := range strings.Split(*agent, ",") {
		r.checkPackages(platform)
		if *images != "" {
			r.checkImage(os.DirFS(*images), platform)
		}
	}
	if err := errors.Join(r.errs...); err != nil {
		return err
	}
	for _, tool := range []string{*terraform, *tofu} {
		if tool == "" {
			continue
		}
		if err := checkInstall(ctx, tool, flags.Arg(0), r.version); err != nil {
			return err
		}
		if err := r.checkDownload(ctx, tool, os.Getenv("GPG_FINGERPRINT")); err != nil {
			return err
		}
	}
	fmt.Printf("release %s: %d files, all with their checksums\n", r.version, len(r.sums))
	return nil
}
