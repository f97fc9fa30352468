package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// fakeServers are real servers whose health the test controls.
type fakeServers struct {
	mu  sync.Mutex
	ill map[netip.AddrPort]string
	// scripts is why all check scripts fail.
	scripts string
}

func (p *fakeServers) Server(_ context.Context, c probe.ServerCheck) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if reason, is := p.ill[c.Server.Address]; is {
		return errors.New(reason)
	}
	return nil
}

// failingProgram is the command of a check script that fails with markupPayload.
const failingProgram = "/bin/false"

func (p *fakeServers) Script(_ context.Context, script spec.CheckScript) error {
	if slices.Contains(script.Command, failingProgram) {
		return errors.New(markupPayload)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.scripts != "" {
		return errors.New(p.scripts)
	}
	return nil
}

func (p *fakeServers) set(address, reason string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ill = maps.Clone(p.ill)
	if p.ill == nil {
		p.ill = map[netip.AddrPort]string{}
	}
	if p.ill[netip.MustParseAddrPort(address)] = reason; reason == "" {
		delete(p.ill, netip.MustParseAddrPort(address))
	}
}

// pageDirector is an in-memory director with a status page. The directors of a pair exchange adverts.
type pageDirector struct {
	*Agent
	table *ipvs.Fake
	api   *client.Client
	stop  func()
}

// pair returns two directors that know each other, with the same real servers.
func pair(t *testing.T, names ...string) (directors []*pageDirector, servers *fakeServers) {
	t.Helper()
	network, servers := vrrp.NewMemoryNetwork(), &fakeServers{}
	for i, name := range names {
		c := memoryConfig(t)
		c.Name = name
		d := &pageDirector{table: ipvs.NewFake()}
		d.Agent = assembled(t, c, store.InMemory(), func(p *host.Host) {
			p.Adverts, p.Table, p.Prober = network, d.table, servers
			p.Links.(*link.Memory).SetOwnAddress("eth0", netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(11 + i)}), 24))
		})
		ctx, stop := context.WithCancel(context.Background())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			if err := d.Run(ctx); err != nil {
				t.Errorf("%s ended with %v", name, err)
			}
		}()
		d.stop = func() { stop(); <-ended }
		t.Cleanup(d.stop)
		var err error
		if d.api, err = client.New(client.Config{Name: name, Endpoint: "http://" + d.Address().String()}); err != nil {
			t.Fatal(err)
		}
		directors = append(directors, d)
	}
	for i, d := range directors {
		others := spec.Partners{}
		for j, other := range directors {
			if i != j {
				others[fmt.Sprintf("d%d", j+1)] = other.api.Endpoint()
			}
		}
		if err := d.api.SetPartners(t.Context(), others); err != nil {
			t.Fatal(err)
		}
	}
	return directors, servers
}

// browser opens a browser for a test.
func browser(t *testing.T) context.Context {
	t.Helper()
	program := os.Getenv("LVS_BROWSER")
	if program == "" {
		program = testmark.Program(t, "chromium", "chromium-browser", "google-chrome")
	}
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(program), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun, chromedp.NoDefaultBrowserCheck,
		chromedp.UserDataDir(t.TempDir()), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true), chromedp.Flag("hide-scrollbars", true),
	}
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it does not start as root otherwise
	}
	allocated, end := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(end)
	ctx, closeIt := chromedp.NewContext(allocated)
	t.Cleanup(closeIt)
	return ctx
}

// page is an open page. Its methods end the test if they fail.
type page struct {
	t   *testing.T
	ctx context.Context
}

// open opens the page of a director.
func open(t *testing.T, d *pageDirector) *page {
	t.Helper()
	p := &page{t, browser(t)}
	p.resize(1280, 900)
	p.do("open the page", chromedp.Navigate(d.api.Endpoint()+"/"))
	return p
}

func (p *page) do(what string, steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	if err := chromedp.Do(p.ctx, steps...); err != nil {
		p.t.Fatalf("%s: %v", what, err)
	}
}

// resize sets the window size, with a pixel ratio of 2 for a phone.
func (p *page) resize(width, height int64) {
	p.t.Helper()
	if width < 600 {
		p.do("be a phone", chromedp.EmulateViewport(width, height, chromedp.EmulateScale(2), chromedp.EmulateMobile))
		return
	}
	p.do("resize the window", chromedp.EmulateViewport(width, height))
}

// scheme is light or dark.
func (p *page) scheme(name string) {
	p.t.Helper()
	_, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}},
	})
	if err != nil {
		p.t.Fatal(err)
	}
}

// awaitText waits until an element has the text.
func (p *page) awaitText(selector, text string) {
	p.t.Helper()
	p.until(fmt.Sprintf("document.querySelector(%q)?.textContent.includes(%q)", selector, text))
}

// until waits until an expression is true.
func (p *page) until(expression string) {
	p.t.Helper()
	for deadline := time.Now().Add(time.Minute); !eval[bool](p, "Boolean("+expression+")"); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			p.t.Fatalf("it never comes true that %s; the page says:\n%s", expression, eval[string](p, "document.body.innerText"))
		}
	}
}

// eval returns the value of an expression.
func eval[T any](p *page, expression string) T {
	p.t.Helper()
	value, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		p.t.Fatalf("%s: %v", expression, err)
	}
	return value
}

// screenshot saves an image of the page if LVS_IMAGES is set.
func (p *page) screenshot(name string) {
	p.t.Helper()
	dir := os.Getenv("LVS_IMAGES")
	if dir == "" {
		return
	}
	image, err := chromedp.Call(p.ctx, cdppage.CaptureScreenshot, cdppage.CaptureScreenshotParams{Format: cdppage.CaptureScreenshotFormatWebp, Quality: new(int64(80))})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, name+".webp"), image.Data, 0o600)
	}
	if err != nil {
		p.t.Error(err)
	}
}

// serveWeb gives directors a virtual router and two services with traffic.
func serveWeb(t *testing.T, directors []*pageDirector) {
	t.Helper()
	for i, d := range directors {
		put := func(key string, v any) {
			t.Helper()
			var err error
			switch v := v.(type) {
			case spec.VRRPInstance:
				_, err = d.api.VRRPInstances().Put(t.Context(), key, v, client.PutOptions{})
			case spec.VirtualServer:
				_, err = d.api.VirtualServers().Put(t.Context(), key, v, client.PutOptions{})
			case spec.RealServerGroup:
				_, err = d.api.RealServerGroups().Put(t.Context(), key, v, client.PutOptions{})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		decode := func(text string, v any) {
			t.Helper()
			if err := spec.Decode([]byte(text), v); err != nil {
				t.Fatal(err)
			}
		}
		var router spec.VRRPInstance
		decode(fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"100ms","virtual_addresses":["192.0.2.100/24","192.0.2.101/24"]}`, 150-50*i), &router)
		put("frontend", router)
		for name, service := range map[string]struct {
			address string
			port    int
			servers int
		}{"shop": {"192.0.2.100", 443, 6}, "mail": {"192.0.2.101", 25, 3}, "api": {"192.0.2.101", 443, 4}} {
			var v spec.VirtualServer
			decode(fmt.Sprintf(`{"address":%q,"port":%d,"forwarding_method":"nat","health_check":{"tcp":{},"interval":"100ms","rise":1,"fall":1}}`, service.address, service.port), &v)
			put(name, v)
			group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
			for j := range service.servers {
				var r spec.RealServer
				decode(fmt.Sprintf(`{"description":"%s-%d, rack %d"}`, name, j+1, j%2+1), &r)
				group.Servers[fmt.Sprintf("198.51.100.%d:%d", 10*len(name)+j, service.port)] = r
			}
			put(name, group)
		}
	}
}

// traffic has the active director count connections, which change all the time.
func traffic(t *testing.T, directors []*pageDirector) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var counting sync.WaitGroup
	counting.Go(func() {
		byDirector := map[*pageDirector]map[ipvs.DestinationKey]ipvs.Counts{directors[0]: {}, directors[1]: {}}
		for n := 0; ctx.Err() == nil; n++ {
			for _, d := range directors {
				totals := byDirector[d]
				active := d.sys.Engine.Status()["frontend"].State == spec.InstanceActive
				table, _, _ := d.table.Read(ctx)
				for key, service := range table {
					for i, address := range service.Order {
						of := ipvs.DestinationKey{Service: key, Address: address}
						var wave uint64
						if active {
							wave = uint64(30 + 13*i%50 + (n*(3+i)+7*i)%(17+5*i%40))
						}
						if sum := totals[of]; active {
							totals[of] = ipvs.Counts{Connections: sum.Connections + wave, IncomingBytes: sum.IncomingBytes + 900*wave, OutgoingBytes: sum.OutgoingBytes + 40_000*wave}
						}
						d.table.SetConnections(of, ipvs.Connections{Active: uint32(8 * wave)})
						d.table.SetTraffic(of, ipvs.Traffic{PerSecond: ipvs.Counts{Connections: wave}, Total: totals[of]})
					}
				}
			}
			goroutine.Sleep(ctx, 300*time.Millisecond)
		}
	})
	t.Cleanup(func() { stop(); counting.Wait() })
}

// markupPayload would have an effect if the page interpreted it as HTML.
const markupPayload = `<img src=x onerror="document.title='taken over'"><script>document.title='taken over'</script>`

// announceShop gives a director an anycast address that a check script keeps it from announcing.
func announceShop(t *testing.T, d *pageDirector, servers *fakeServers) {
	t.Helper()
	servers.mu.Lock()
	servers.scripts = markupPayload
	servers.mu.Unlock()
	script, shop := spec.CheckScript{}, spec.DefaultAnycastAddress()
	if err := spec.Decode([]byte(`{"command":["/bin/true"],"interval":"100ms"}`), &script); err != nil {
		t.Fatal(err)
	}
	shop.Addresses, shop.AdvertiseBy = []netip.Addr{netip.MustParseAddr("203.0.113.100")}, spec.AdvertiseByNobody
	shop.TrackScripts = []string{"uplink"}
	_, err := d.api.CheckScripts().Put(t.Context(), "uplink", script, client.PutOptions{})
	if err == nil {
		_, err = d.api.AnycastAddresses().Put(t.Context(), "shop", shop, client.PutOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// One browser runs all steps, because opening one takes most of the time.
func TestPageShowsLiveChanges(t *testing.T) {
	directors, servers := pair(t, "lb1", "lb2")
	serveWeb(t, directors)
	traffic(t, directors)
	p := open(t, directors[0])
	p.scheme("light")
	p.awaitText("#addresses", "lb1")
	p.awaitText("#verdict", "all is well")
	p.awaitText("#directors", "lb2")
	for _, text := range []string{"shop-1, rack 1", "passed in", "B / "} {
		p.awaitText("#services", text)
	}
	p.awaitText("#services .server .since", " s")
	if os.Getenv("LVS_IMAGES") != "" {
		time.Sleep(3 * time.Minute) // for the lines
	}
	p.screenshot("page")

	servers.set("198.51.100.42:443", "connect: connection refused")
	p.awaitText("#verdict", "1 real server unhealthy")
	p.awaitText("#problems", "Real server 198.51.100.42:443 of shop is unhealthy: connect: connection refused")
	for i, d := range directors {
		if i > 0 {
			p.awaitText("#services", "drained only on lb1")
		}
		if _, err := d.api.Drain(t.Context(), "mail/198.51.100.41:25", client.SomeDirectors); err != nil {
			t.Fatal(err)
		}
	}
	p.awaitText("#services", "maintenance")
	begun := time.Now()
	if err := directors[0].sys.Engine.Failover(t.Context(), "frontend"); err != nil {
		t.Fatal(err)
	}
	p.awaitText("#addresses", "lb1 was failed over manually")
	p.awaitText("#addresses", "lb2 has the VIPs, and lb1 stays backup")
	t.Logf("the failover is shown %d ms after it was asked for", time.Since(begun).Milliseconds())
	p.awaitText(".moves", "moved from lb1 to lb2: manual failover")
	p.awaitText("#events", "frontend: backup -> active")
	p.scheme("dark")
	p.until(`document.querySelector("#services td.connections").textContent !== "0"`)
	if texts := eval[string](p, cutOff); texts != "" {
		t.Errorf("with traffic, these are cut off:\n%s", texts)
	}
	p.screenshot("failover")

	p.resize(390, 844)
	if wide := eval[int](p, "document.documentElement.scrollWidth"); wide > 390 {
		t.Errorf("on a phone the page is %d pixels wide", wide)
	}
	directors[1].stop()
	p.awaitText("#verdict", "lb2 cannot be reached")
	p.awaitText("#problems", "connection refused: is lvs-agent running there")
	p.awaitText("#addresses .is", "lb1")
	p.scheme("light")
	p.screenshot("phone")

	servers.set("198.51.100.31:443", markupPayload)
	p.awaitText("#problems", "Real server 198.51.100.31:443 of api is unhealthy: "+markupPayload)
	announceShop(t, directors[0], servers)
	p.awaitText("#addresses", "203.0.113.100")
	p.awaitText("#addresses", "withdrawn: check script uplink fails: "+markupPayload)
	if n := eval[int](p, "document.querySelectorAll('img, main script').length"); n != 0 {
		t.Errorf("the page has taken a reason for %d elements", n)
	}
	if title := eval[string](p, "document.title"); !strings.Contains(title, "lb2 cannot be reached") {
		t.Errorf("the title is %q", title)
	}
}

func TestPageReportsUnknownState(t *testing.T) {
	testmark.Long(t)
	directors, _ := pair(t, "lb1", "lb2")
	serveWeb(t, directors)
	// A dead host closes no connection, so the page has to notice the silence.
	var dead atomic.Bool
	target := &url.URL{Scheme: "http", Host: directors[0].Address().String()}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	network := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { proxy.ServeHTTP(blackhole{w, &dead}, r) }))
	t.Cleanup(network.Close)
	api, err := client.New(client.Config{Endpoint: network.URL})
	if err != nil {
		t.Fatal(err)
	}
	p := open(t, &pageDirector{api: api})
	p.scheme("light")
	p.awaitText("#verdict", "all is well")
	dead.Store(true)
	begun := time.Now()
	p.awaitText("#verdict", "Unknown: no connection")
	t.Logf("the page said so after %s", time.Since(begun).Round(time.Millisecond))
	p.screenshot("unknown")
	dead.Store(false)
	p.awaitText("#verdict", "all is well")
}

// blackhole drops a response's body while the host is dead.
type blackhole struct {
	http.ResponseWriter
	dead *atomic.Bool
}

func (b blackhole) Unwrap() http.ResponseWriter { return b.ResponseWriter }

func (b blackhole) Write(data []byte) (int, error) {
	if b.dead.Load() {
		return len(data), nil
	}
	return b.ResponseWriter.Write(data)
}

// The page prompts for a token, does not leak it, and can be used without a mouse.
func TestPageRequiresAToken(t *testing.T) {
	testmark.Long(t)
	const name = "<b>x</b>-\u202emoc.live\u202c-abcdefghijklmnopqrstuvwxyz-0123456789-abcdefghijklm"
	c := memoryConfig(t)
	c.Name = name
	c.Auth = &config.Auth{TokenFile: filepath.Join(t.TempDir(), "tokens")}
	if err := os.WriteFile(c.Auth.TokenFile, []byte("a-secret-for-tests\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	begin(t, a)
	api, err := client.New(client.Config{Endpoint: "http://" + a.Address().String(), Token: "a-secret-for-tests"})
	if err != nil {
		t.Fatal(err)
	}
	p := open(t, &pageDirector{Agent: a, api: api})
	p.awaitText("#refusal", "This director requires a token.")
	p.do("type a wrong token", chromedp.KeyEvent("another-secret\r"))
	p.awaitText("#refusal", "the token is unknown")
	p.do("type the token", chromedp.KeyEvent("a-secret-for-tests\r"))
	p.awaitText("#here", "<b>x</b>-\ufffdmoc.live\ufffd-abc")
	p.resize(390, 844)
	if wide := eval[int](p, "document.documentElement.scrollWidth"); wide > 390 {
		t.Errorf("with a long name the page is %d pixels wide", wide)
	}
	if kept := eval[string](p, "JSON.stringify([localStorage, sessionStorage, document.cookie, location.href])"); strings.Contains(kept, "secret") {
		t.Errorf("the token is kept: %s", kept)
	}
	p.do("load it again", chromedp.Reload())
	p.awaitText("#refusal", "This director requires a token.")
}

func clickOn(selector string) chromedp.Action[chromedp.Void] { return chromedp.Click(selector) }
