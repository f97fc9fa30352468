# Example /etc/lvs-agent/agent.hcl. `lvs-agent init` writes that file, `lvs-agent validate` checks it, and
# `lvs-agent upgrade` applies it without downtime. Values are defaults unless marked as examples. All settings:
# https://github.com/lvs-director/terraform-provider-lvs/blob/main/docs/guides/agent-file.md

# API address. A non-loopback address, such as "192.0.2.11:8443", requires the tls and auth blocks. Without
# authentication, a loopback address serves only the health probes.
#listen = "127.0.0.1:8443"

# Director name in responses, logs and metrics (example). Defaults to the hostname.
#name = "d1"

# Directory for persistent state.
#state_dir = "/var/lib/lvs-agent"

# Whether to revert external changes to the kernel ("repair") or only report them ("report").
#drift_policy = "repair"

# Whether IPVS services keep forwarding when the agent stops ("keep") or are removed ("release").
#on_stop = "keep"

# Server certificate and client CA (example, as created by `lvs-agent init`).
#tls {
#  cert_file      = "/etc/lvs-agent/server.pem"
#  key_file       = "/etc/lvs-agent/server-key.pem"
#  client_ca_file = "/etc/lvs-agent/ca.pem"
#}

# API tokens, and allowed client certificates with their scopes (example).
#auth {
#  token_file = "/etc/lvs-agent/tokens"
#  clients    = { terraform = "write" }
#}

# Check scripts and hooks: their directory, their user (example; the package creates it), and whether the API accepts
# inline scripts.
#scripts {
#  directory    = "/etc/lvs-agent/scripts"
#  user         = "lvs-check"
#  allow_inline = false
#}

# A privileged program outside the scripts directory (example: a keepalived notify script).
#program "/etc/keepalived/notify.sh" {
#  user         = "root"
#  capabilities = ["net_admin"]
#}

# Unauthenticated listener for Prometheus metrics (example).
#metrics {
#  listen = "127.0.0.1:9750"
#}

# Endpoints of the other directors (example). Terraform supplies them. Set them only if this director needs different
# addresses, such as through a tunnel.
#partners {
#  endpoints = { d2 = "https://192.0.2.12:8443" }
#}

# The level is "debug", "info", "warn" or "error". The format is "text" or "json".
#log {
#  level  = "info"
#  format = "text"
#}
