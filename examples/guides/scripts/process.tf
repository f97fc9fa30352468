# Track this check to fail over when HAProxy is not running.
resource "lvs_check_script" "haproxy" {
  name    = "haproxy"
  process = "haproxy"
}

# Tolerate up to two seconds without HAProxy: its exit counts as the first failure, and two more follow at the interval.
resource "lvs_check_script" "haproxy_web" {
  name      = "haproxy-web"
  process   = "/usr/sbin/haproxy"
  arguments = ["-f", "/etc/haproxy/web.cfg"]
  interval  = "1s"
  fall      = 3
}
