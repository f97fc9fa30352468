program "/usr/bin/systemctl" {
  user         = "root"
  capabilities = []

  allow { arguments = ["start", "haproxy"] }
  allow { arguments = ["stop", "haproxy"] }
  allow {
    arguments = ["is-active", "haproxy"]
    user      = "lvs-check"
  }
}
