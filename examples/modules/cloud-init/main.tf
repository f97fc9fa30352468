# cloud-init user data that turns new hosts into directors, and the credentials to manage them.

terraform {
  required_version = ">= 1.11"
  required_providers {
    tls = {
      source  = "hashicorp/tls"
      version = "~> 4.0"
    }
  }
}

locals {
  directors = { for name, d in var.directors : name => {
    address      = tostring(try(d.address, null))
    dns_names    = tolist(coalesce(try(d.dns_names, null), []))
    cloud_config = tostring(try(d.cloud_config, null))
  } }

  # With an unspecified address, the agent listens on the host's own.
  hosts = { for name, d in local.directors : name => coalesce(d.address, "0.0.0.0") }

  # The input of lvs-agent init --bundle.
  bundles = { for name, host in local.hosts : name => jsonencode({
    name    = name
    address = strcontains(host, ":") ? "[${host}]:8443" : "${host}:8443"
    files = {
      "ca.pem"         = local.ca_cert_pem
      "tokens"         = "terraform write sha256:${sha256(local.token)}\n"
      "server.pem"     = tls_locally_signed_cert.this["${name}/server"].cert_pem
      "server-key.pem" = tls_private_key.this["${name}/server"].private_key_pem_pkcs8
      "reader.pem"     = "${tls_locally_signed_cert.this["${name}/reader"].cert_pem}${tls_private_key.this["${name}/reader"].private_key_pem_pkcs8}"
    }
  }) }

  user_data = { for name, d in local.directors : name => templatefile("${path.module}/user-data.tftpl", {
    part = local.parts[name]
    script = replace(templatefile("${path.module}/install.sh.tftpl", {
      url    = replace(var.package_url, "'", "'\\''")
      sha256 = lower(var.package_sha256)
      bundle = local.bundles[name]
    }), "\r\n", "\n")
  }) }
}
