# Fails as soon as systemd sees HAProxy exit.
resource "lvs_check_script" "haproxy_unit" {
  name = "haproxy-unit"
  unit = "haproxy.service"
}

# Fails if 127.0.0.1:8404 does not return 2xx twice in a row.
resource "lvs_check_script" "haproxy_http" {
  name = "haproxy-http"
  http = { port = 8404, path = "/healthz" }
  fall = 2
}
