# What /etc/lvs-agent/agent.hcl can say. `lvs-agent init` writes that file, `lvs-agent validate` checks it, and
# `lvs-agent upgrade` puts it into effect without a break. What stands here without a "such as" is the default. All settings:
# https://github.com/lvs-director/terraform-provider-lvs/blob/main/docs/guides/agent-file.md

# Where Terraform reaches this director. Beyond loopback, such as "192.0.2.11:8443", it takes the blocks tls and auth.
#listen = "127.0.0.1:8443"

# The director's name in answers, logs and metrics, such as this one. The default is the host's.
#name = "d1"

# Everything the agent keeps.
#state_dir = "/var/lib/lvs-agent"

# What others change in the kernel is put back ("repair"), or only reported ("report").
#drift_policy = "repair"

# When the agent stops, the kernel goes on balancing ("keep"), or the agent's IPVS services go, too ("release").
#on_stop = "keep"

# Certificates, such as those of `lvs-agent init`.
#tls {
#  cert_file      = "/etc/lvs-agent/server.pem"
#  key_file       = "/etc/lvs-agent/server-key.pem"
#  client_ca_file = "/etc/lvs-agent/ca.pem"
#}

# Who may come in, such as whoever has a token, and the client certificate "terraform".
#auth {
#  token_file = "/etc/lvs-agent/tokens"
#  clients    = { terraform = "write" }
#}

# Check scripts and hooks: their folder, whom they run as, such as the package's user for them, and whether Terraform may
# send their text.
#scripts {
#  directory    = "/etc/lvs-agent/scripts"
#  user         = "lvs-check"
#  allow_inline = false
#}

# A program that may run elsewhere and has rights, such as keepalived's notify script.
#program "/etc/keepalived/notify.sh" {
#  user         = "root"
#  capabilities = ["net_admin"]
#}

# A second listener, for Prometheus alone, such as this one. It asks for no token.
#metrics {
#  listen = "127.0.0.1:9750"
#}

# The other directors, which the agent's page shows, too. Terraform tells the agent where they are. Here they are given for
# those that it reaches otherwise, such as through a tunnel.
#partners {
#  endpoints = { d2 = "https://192.0.2.12:8443" }
#}

# "debug", "info", "warn" or "error", and "text" or "json".
#log {
#  level  = "info"
#  format = "text"
#}
