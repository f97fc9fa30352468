// Package web serves the cluster status page: its static files and its update stream.
//
// The page is read-only. The package uses the types of internal/spec, and knows neither how directors are queried nor
// how viewers are authenticated.
package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"mime"
	"net/http"
	"path"
	"strings"
	"time"
)

// assetPrefix is the URL prefix of everything except the page itself.
const assetPrefix = "/page/"

//go:embed assets
var assets embed.FS

// policy is the Content-Security-Policy. The page can load only its own files, and query only its own director.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// Files serves the page and its files without authentication, because they reveal nothing about the cluster. All other
// requests go to next, and so do those for / that are not from a browser.
func Files(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, ok := fileOf(r)
		if !ok {
			next.ServeHTTP(w, r)
			return
		}
		data, err := assets.ReadFile("assets/" + name)
		if err != nil {
			next.ServeHTTP(w, r)
			return
		}

		setSecurityHeaders(w.Header())
		sum := sha256.Sum256(data)
		w.Header().Set("ETag", `"`+hex.EncodeToString(sum[:8])+`"`)
		w.Header().Set("Cache-Control", "no-cache") // an upgrade may have changed it
		w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(name)))
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
	})
}

// fileOf returns the file that a request is for.
func fileOf(r *http.Request) (name string, ok bool) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return "", false
	}
	if r.URL.Path == "/" {
		return "index.html", strings.Contains(r.Header.Get("Accept"), "text/html")
	}
	return strings.CutPrefix(r.URL.Path, assetPrefix)
}

// setSecurityHeaders sets the browser security headers of a response.
func setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Add("Vary", "Accept")
}
