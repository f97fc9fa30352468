// Command mutants runs the tests of one package against the mutants that Gremlins lists for it, and prints the survivors.
//
// Gremlins can run mutants itself, but it skips the conditions of switch cases, which Go's coverage profile omits and where
// most safety rules are. It also counts a mutant that does not compile as killed, and links one test binary per mutant.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
)

func main() {
	list := flag.String("list", "", "the output `file` of gremlins unleash --dry-run")
	dir := flag.String("package", ".", "the `directory` of the package")
	floor := flag.Int("floor", 0, "fail if the tests kill less than this `percentage`")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := score(ctx, os.Stdout, *list, *dir, *floor)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "mutants: %s: %v\n", *dir, err)
		os.Exit(1)
	}
}

func score(ctx context.Context, out io.Writer, list, dir string, floor int) error {
	mutants, err := load(list, dir)
	if err != nil {
		return err
	}
	results, err := runAll(ctx, dir, mutants)
	if err != nil {
		return err
	}
	counts := map[result]int{}
	for i, r := range results {
		if counts[r]++; r == survived {
			fmt.Fprintln(out, mutants[i])
		}
	}
	caught, total := counts[killed]+counts[timedOut], len(results)-counts[invalid]
	if total == 0 {
		return errors.New("no mutant compiles")
	}
	fmt.Fprintf(out, "%s: killed %d of %d (%d%%), %d by timeout\n", dir, caught, total, 100*caught/total, counts[timedOut])
	if 100*caught < floor*total {
		return fmt.Errorf("the score is below the floor of %d%%: add tests that kill the survivors above", floor)
	}
	return nil
}
