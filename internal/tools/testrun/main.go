// Command testrun runs the test suites of the GNUmakefile through gotestsum and accounts for every test: it records
// which tests a suite omitted, runs exactly those later, and reruns a test that is listed as flaky, or has failed
// during a stall, while nothing else runs.
//
//	testrun run -name SUITE -packages 'IMPORT PATHS' [flags] -- [go test flags]
//	testrun summary [-available | -complete | -full] SUITE...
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
	commands := map[string]func(io.Writer, []string) error{"run": runSuite, "summary": runSummary, "affected": printAffected}
	if len(args) == 0 || commands[args[0]] == nil {
		return errors.New("usage: testrun run|summary|affected [flags]")
	}
	return commands[args[0]](output, args[1:])
}

func runSuite(output io.Writer, args []string) (err error) {
	s := suite{output: output}
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	flags.StringVar(&s.dir, "dir", "bin/test", "directory of the reports")
	flags.StringVar(&s.name, "name", "tests", "name of the suite")
	flags.StringVar(&s.gotestsum, "gotestsum", "gotestsum", "path of gotestsum")
	flags.StringVar(&s.omittedBy, "omitted-by", "", "run only the tests that were long or unavailable in the last run of this `suite`")
	flags.BoolVar(&s.alone, "alone", false, "run while no other suite does")
	packages := flags.String("packages", "", "import paths to test, separated by white space")
	flakyFile := flags.String("flaky", "", "`file` that lists the tests that may be rerun")
	if err := flags.Parse(args); err != nil {
		return err
	}

	s.flags, s.packages = flags.Args(), strings.Fields(*packages)
	if s.flaky, err = readFlakyList(*flakyFile); err != nil {
		return err
	}
	return s.run()
}

func runSummary(output io.Writer, args []string) error {
	var required requirements
	flags := flag.NewFlagSet("summary", flag.ContinueOnError)
	dir := flags.String("dir", "bin/test", "directory of the reports")
	available := flags.Bool("available", false, "fail if a test was unavailable in every suite")
	complete := flags.Bool("complete", false, "like -available, and fail if a long test has not run")
	full := flags.Bool("full", false, "like -complete, and fail if a test marked Full has not run")
	flags.StringVar(&required.without, "without", "", "accept unavailable tests whose requirement contains this `text`")
	if err := flags.Parse(args); err != nil {
		return err
	}

	switch {
	case *full:
		required.statuses = []status{unavailable, omitted, repeat}
	case *complete:
		required.statuses = []status{unavailable, omitted}
	case *available:
		required.statuses = []status{unavailable}
	}
	return summarize(output, *dir, flags.Args(), required)
}
