// Command bench-page generates the benchmark guide, its details and charts, and the README's figures from the committed results.
// Newer runs in bin/bench displace the oldest committed ones, so a single part can be measured again. Only the parts that the
// README or a guide quotes are published.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("bench-page", run) }

func run(context.Context) (status int, err error) {
	out := publishedPaths(".")
	fresh := flag.String("reports", "bin/bench", "the directory with new reports, or empty for none")
	committed := flag.String("results", bench.PublishedDir, "the directory with the published reports, which is updated")
	list := flag.Bool("list", false, "print the published parts, and exit")
	pages := flag.Bool("pages", true, "write the pages; false only updates the published reports")
	flag.StringVar(&out.page, "page", out.page, "the page to write; make generate writes docs/ from it")
	flag.StringVar(&out.details, "details", out.details, "the file to write with the methods and all results")
	flag.StringVar(&out.images, "images", out.images, "the directory for the charts")
	flag.StringVar(&out.readme, "readme", out.readme, "the README whose figures are replaced")
	flag.Parse()

	quoted, err := quotedParts()
	if err != nil {
		return 0, err
	}
	if *list {
		fmt.Println(strings.Join(quoted, "\n"))
		return 0, nil
	}

	if *fresh != "" {
		if err := publish(os.Stdout, *fresh, *committed, quoted); err != nil {
			return 0, err
		}
	}
	if !*pages {
		return 0, nil
	}
	return 0, writePages(*committed, out)
}

func writePages(committed string, out paths) error {
	r, err := readResults(committed)
	if err != nil {
		return err
	}
	files, err := render(r, out)
	if err != nil {
		return err
	}

	for _, warning := range distinct(r.warnings) {
		fmt.Fprintln(os.Stderr, "warning:", warning)
	}
	for file, text := range files {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
