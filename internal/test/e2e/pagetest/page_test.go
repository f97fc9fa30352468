package pagetest

import (
	"bufio"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// row has the texts of a service or a real server on the page.
type row struct {
	Health, Traffic, Undo string
	Open, Rate, Total     string
	// Progress is the percentage of a drain's bar, or -1 without one.
	Progress int
}

// page is a status page that is open in a browser.
type page struct {
	t    *testing.T
	rows atomic.Pointer[map[string]row]
}

// openPage opens the page of a director from the site's client, until the test ends.
func openPage(t *testing.T, site *fixture.Site, d *director.Director) *page {
	t.Helper()
	self, err := os.Executable()
	must(t, err)
	dir := lab.SharedDir(t)
	env := []string{
		urlVariable + "=" + d.Endpoint + "/", tokenVariable + "=" + site.Agent.Token,
		browserVariable + "=" + testmark.Program(t, "chromium", "chromium-browser", "google-chrome"),
		"HOME=" + dir, "PATH=" + os.Getenv("PATH"),
	}

	p := &page{t: t}
	p.rows.Store(&map[string]row{})
	output, input := io.Pipe()
	ctx, kill := context.WithCancel(context.WithoutCancel(t.Context()))

	var running sync.WaitGroup
	running.Go(func() { p.read(output) })
	running.Go(func() {
		defer func() { _ = input.Close() }()
		if err := site.Client.RunClient(ctx, dir, env, input, self); err != nil {
			t.Errorf("the browser: %v", err)
		}
	})
	t.Cleanup(func() {
		defer kill()
		defer time.AfterFunc(lab.Patience, kill).Stop()
		if err := os.WriteFile(filepath.Join(dir, stopFile), nil, 0o600); err != nil {
			t.Error(err)
		}
		running.Wait()
	})
	return p
}

func (p *page) read(output io.Reader) {
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var rows map[string]row
		if json.Unmarshal(lines.Bytes(), &rows) != nil {
			p.t.Log("the browser:", lines.Text())
			continue
		}
		p.rows.Store(&rows)
	}
}

// await returns the row with that name, once it matches.
func (p *page) await(name, what string, matches func(row) bool) (r row) {
	p.t.Helper()
	must(p.t, lab.Await(p.t.Context(), func() error {
		var listed bool
		if r, listed = (*p.rows.Load())[name]; !listed || !matches(r) {
			return fmt.Errorf("%s should show %s, but shows %+v", name, what, r)
		}
		return nil
	}))
	return r
}
