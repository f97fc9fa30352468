// Command testrun runs the test suites of the GNUmakefile through gotestsum and accounts for every test: it records
// which long tests a suite omitted, runs exactly those later, and reruns a failed lab test while nothing else runs.
//
//	testrun run -name SUITE -packages 'IMPORT PATHS' [flags] -- [go test flags]
//	testrun summary [-complete | -full] SUITE...
//	testrun affected FILE...
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(1)
	}
}

func run(args []string, output io.Writer) error {
	if len(args) > 0 && args[0] == "affected" {
		return printAffected(output, args[1:])
	}
	if len(args) == 0 || args[0] != "run" && args[0] != "summary" {
		return errors.New("usage: testrun run|summary|affected [flags]")
	}
	flags := flag.NewFlagSet(args[0], flag.ContinueOnError)
	dir := flags.String("dir", "bin/test", "directory of the reports")
	if args[0] == "summary" {
		complete := flags.Bool("complete", false, "fail if a long test has not run")
		full := flags.Bool("full", false, "like -complete, and fail if a test marked Full has not run")
		if err := flags.Parse(args[1:]); err != nil {
			return err
		}
		var required []status
		if *complete || *full {
			required = append(required, omitted)
		}
		if *full {
			required = append(required, repeat)
		}
		return summarize(output, *dir, flags.Args(), required)
	}
	s := suite{output: output}
	flags.StringVar(&s.name, "name", "tests", "name of the suite")
	flags.StringVar(&s.gotestsum, "gotestsum", "gotestsum", "path of gotestsum")
	flags.StringVar(&s.omittedBy, "omitted-by", "", "run only the long tests that the last run of this `suite` omitted")
	flags.BoolVar(&s.alone, "alone", false, "run while no other suite does")
	packages := flags.String("packages", "", "import paths to test, separated by white space")
	rerun := flags.String("rerun", "", "import paths whose failed tests are rerun")
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	s.dir, s.flags, s.packages, s.rerunnable = *dir, flags.Args(), strings.Fields(*packages), strings.Fields(*rerun)
	return s.run()
}
