# Fails as soon as systemd sees HAProxy exit.
resource "lvs_check_script" "haproxy_unit" {
  name = "haproxy-unit"
  unit = "haproxy.service"
}

# Fails after two requests in a row to 127.0.0.1:8404 have not returned 2xx, which also catches a proxy that hangs.
resource "lvs_check_script" "haproxy_http" {
  name = "haproxy-http"
  http = { port = 8404, path = "/healthz" }
  fall = 2
}

# Runs a program that you have installed on each director. Exit status 0 passes.
resource "lvs_check_script" "gateway" {
  name     = "gateway"
  command  = ["/etc/lvs-agent/scripts/ping-gateway", "192.0.2.1"]
  interval = "2s"
  timeout  = "1s"
  rise     = 2
  fall     = 3
}
