package pagetest

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/chromedp/chromedp"
)

// A guest is too slow for a browser. So the test binary runs again outside it, with these variables, and drives the browser there.
const (
	urlVariable     = "LVS_PAGETEST_URL"
	tokenVariable   = "LVS_PAGETEST_TOKEN"
	browserVariable = "LVS_PAGETEST_BROWSER"
)

// stopFile ends watchPage when it appears in the working directory. A killed browser would leave its profile behind.
const stopFile = "stop"

// readTable returns the rows of the table of services as JSON, by their name.
const readTable = `JSON.stringify(Object.fromEntries([...document.querySelectorAll("#services tbody tr")].map((row) => {
	const text = (selector) => row.querySelector(selector)?.textContent ?? "";
	return [text(".name bdi"), {
		Health: text(".state"), Traffic: text(".traffic"), Undo: text(".undo code"),
		Open: text(".connections"), Rate: text(".rate"), Total: text(".total"),
		Progress: Number(row.querySelector(".drain")?.ariaValueNow ?? -1),
	}];
})))`

// watchPage signs in, and prints a line whenever the table changes.
func watchPage(url string) error {
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(os.Getenv(browserVariable)), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun,
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true),
		chromedp.NoSandbox,        // it does not start as root otherwise
		chromedp.IgnoreCertErrors, // it does not know the site's CA
	}
	if proxy := os.Getenv("HTTPS_PROXY"); proxy != "" {
		options = append(options, chromedp.ProxyServer(proxy))
	}
	allocated, release := chromedp.NewExecAllocator(context.Background(), options...)
	defer release()
	ctx, closeBrowser := chromedp.NewContext(allocated)
	defer closeBrowser()

	token := os.Getenv(tokenVariable)
	if err := chromedp.Do(ctx, chromedp.Navigate(url), chromedp.WaitVisible("#token"), chromedp.KeyEvent(token+"\r")); err != nil {
		return fmt.Errorf("sign in at %s: %w", url, err)
	}

	for last := ""; ; time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat(stopFile); err == nil {
			return nil
		}
		table, err := chromedp.Run(ctx, chromedp.Evaluate[string](readTable))
		if err != nil {
			return fmt.Errorf("read the table: %w", err)
		}
		if table != last {
			fmt.Println(table)
			last = table
		}
	}
}
