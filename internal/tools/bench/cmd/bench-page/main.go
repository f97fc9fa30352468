// Command bench-page generates the benchmark guide, its details and charts, and the README's figures from the committed results.
// Newer runs in bin/bench displace the oldest committed ones, so a single part can be measured again.
package main

import (
	"context"
	"flag"
	"os"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("bench-page", run) }

func run(context.Context) (status int, err error) {
	out := publishedPaths(".")
	fresh := flag.String("reports", "bin/bench", "the directory with new reports")
	committed := flag.String("results", bench.PublishedDir, "the directory with the published reports, which is updated")
	flag.StringVar(&out.page, "page", out.page, "the page to write; make generate writes docs/ from it")
	flag.StringVar(&out.details, "details", out.details, "the file to write with the methods and all results")
	flag.StringVar(&out.images, "images", out.images, "the directory for the charts")
	flag.StringVar(&out.readme, "readme", out.readme, "the README whose figures are replaced")
	flag.Parse()
	r, err := readResults(*committed, *fresh)
	if err != nil {
		return 0, err
	}
	files, err := render(r, out)
	if err != nil {
		return 0, err
	}
	for _, report := range r.used {
		if err := report.Write(*committed); err != nil {
			return 0, err
		}
	}
	for file, text := range files {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return 0, err
		}
	}
	return 0, nil
}
