package main

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"
)

// checkInterval is the default of both programs.
const checkInterval = time.Second

// protectedInstance has the fields of the tutorial's instance.
const protectedInstance = `,"service_ports":["80","443"],"track_scripts":{"proxy-unit":{},"proxy-http":{},"proxy-https":{}}`

// putProxyChecks creates the tutorial's check scripts.
func (a *agent) putProxyChecks(ctx context.Context) error {
	put := func(name, body string) error { return a.call(ctx, http.MethodPut, "/v1/check-scripts/"+name, body) }
	return errors.Join(
		put("proxy-unit", `{"unit":"haproxy.service"}`),
		put("proxy-http", `{"http":{"port":80,"path":"/healthz"},"fall":2}`),
		put("proxy-https", `{"http":{"port":443,"path":"/healthz","tls":{"verify":false}},"fall":2}`))
}

// proxyScripts are the same checks for keepalived. They run without a shell, which would add to the cost.
const proxyScripts = `vrrp_script proxy-unit {
	script "/usr/bin/systemctl is-active --quiet haproxy.service"
	interval 1
	weight -60
}
vrrp_script proxy-http {
	script "/usr/bin/curl -q -sf -m 0.9 -o /dev/null http://127.0.0.1/healthz"
	interval 1
	fall 2
	weight -60
}
vrrp_script proxy-https {
	script "/usr/bin/curl -q -sf -m 0.9 -o /dev/null --insecure https://127.0.0.1/healthz"
	interval 1
	fall 2
	weight -60
}
`

// trackProxyScripts is the part of a vrrp_instance that tracks proxyScripts.
const trackProxyScripts = "\ttrack_script {\n\t\tproxy-unit\n\t\tproxy-http\n\t\tproxy-https\n\t}\n"

// router is the client's address. As the directors' default route, it gives yield_on a neighbor to watch.
func router() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 1}) }
