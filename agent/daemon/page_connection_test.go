package daemon

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestPageKeepsTheViewersPlaceThroughAnOutage(t *testing.T) {
	testmark.Long(t)
	directors, _ := pair(t, "lb1", "lb2")
	serveWeb(t, directors)

	var down atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: directors[0].Address().String()})
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	network := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(network.Close)

	p := &page{t, browser(t)}
	p.resize(390, 600)
	p.do("open the page", chromedp.Navigate(network.URL+"/"))
	p.awaitRow("shop", "up")
	p.until(`(` + rowNamed("shop") + `.querySelector(".fold").focus(), scrollY > 100)`)

	down.Store(true)
	network.CloseClientConnections()
	p.awaitText("#link", "no connection since")
	p.until(`((box) => scrollY > 100 && box.top >= 0 && box.bottom <= innerHeight + 1)(document.querySelector("#link").getBoundingClientRect())`)

	// The new service shows when the page has drawn the first message after the outage.
	balanceOnAll(t, directors, "new", `"address":"192.0.2.100","port":80`, `"198.51.100.70:80":{}`)
	down.Store(false)
	p.awaitRow("198.51.100.70:80", "in service")
	p.awaitText("#link", "Live")
	if focus := eval[string](p, "document.activeElement.textContent"); focus != "shop" {
		t.Errorf("the focus is on %.40q", focus)
	}
}

func TestPageAgesIgnoreTheViewersClock(t *testing.T) {
	testmark.Long(t)
	directors, _ := pair(t, "lb1", "lb2")
	serveWeb(t, directors)

	p := &page{t, browser(t)}
	const threeDaysAhead = `const ahead = 3 * 86400e3, now = Date.now;
		Date.now = () => now() + ahead;
		Object.defineProperty(performance, "timeOrigin", { value: performance.timeOrigin + ahead });`
	p.resize(1280, 900)
	if _, err := chromedp.Call(p.ctx, cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: threeDaysAhead}); err != nil {
		t.Fatal(err)
	}
	p.do("open the page", chromedp.Navigate(directors[0].api.Endpoint()+"/"))

	for _, part := range []string{"#services", "#addresses", "#events"} {
		p.until(`/^[1-9]\d* (s|min)$/.test(document.querySelector("` + part + ` time")?.textContent)`)
	}
}

func TestPageLimitIsNoOutage(t *testing.T) {
	testmark.Long(t)
	directors, _ := pair(t, "lb1")

	var last *http.Response
	for {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, directors[0].api.Endpoint()+"/page/live", nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = response.Body.Close() })
		if response.StatusCode != http.StatusOK {
			break
		}
		last = response
	}

	p := open(t, directors[0])
	p.awaitText("#verdict", "This director responds, but declines this page: 32 status pages are already open: close one")
	_ = last.Body.Close()
	p.awaitText("#link", "Live")
}

func TestPageAsksForAnotherTokenAfterARevocation(t *testing.T) {
	testmark.Long(t)
	c := memoryConfig(t)
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "tokens")}
	setToken := func(token string) {
		t.Helper()
		if err := os.WriteFile(c.Auth.TokenFile, []byte(token+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setToken("a-secret-for-tests")
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	begin(t, a)
	api, err := client.New(client.Config{Endpoint: "http://" + a.Address().String()})
	if err != nil {
		t.Fatal(err)
	}

	p := open(t, &pageDirector{api: api})
	p.awaitText("#refusal", "This director requires a token.")
	p.until(`(window.shown = "", new MutationObserver(() => shown += document.querySelector("header").textContent)
		.observe(document.querySelector("header"), { childList: true, subtree: true }), true)`)

	// A header cannot hold this character, which makes fetch fail as it does without a network.
	p.until(`document.querySelector("#token").value = "a-secret\u2026"`)
	p.do("submit the token", chromedp.KeyEvent("\r"))
	p.awaitText("#refusal", "characters that no token has")
	p.do("type the token", chromedp.KeyEvent("a-secret-for-tests\r"))
	p.awaitText("#link", "Live")

	setToken("the-next-secret-for-tests")
	if _, err := a.Reload(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	p.awaitText("#refusal", "Access was rejected: the token is unknown")
	p.do("type the next token", chromedp.KeyEvent("the-next-secret-for-tests\r"))
	p.awaitText("#link", "Live")

	if shown := eval[string](p, "shown"); strings.Contains(shown, "no connection") {
		t.Errorf("the page has reported an outage: %s", shown)
	}
}
