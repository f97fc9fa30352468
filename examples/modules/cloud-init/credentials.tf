locals {
  ca_cert_pem = var.ca == null ? tls_self_signed_cert.ca[0].cert_pem : var.ca.cert_pem
  ca_key_pem  = var.ca == null ? tls_private_key.ca[0].private_key_pem : sensitive(var.ca.private_key_pem)

  token = sha256(tls_private_key.token.private_key_pem)

  # A director serves its API with one certificate, and reads the other directors with another.
  certificates = merge([for name, d in local.directors : {
    "${name}/server" = {
      common_name  = name
      use          = "server_auth"
      dns_names    = concat([name, "localhost"], d.dns_names)
      ip_addresses = compact([d.address, "127.0.0.1", "::1"])
      # Identifies the director at any address.
      uris = ["urn:lvs-director:${name}"]
    }
    "${name}/reader" = { common_name = "lvs-agent-reader", use = "client_auth", dns_names = null, ip_addresses = null, uris = null }
  }]...)
}

# Only a source of randomness, which avoids a dependency on another provider.
resource "tls_private_key" "token" {
  algorithm = "ED25519"
}

resource "tls_private_key" "ca" {
  count       = nonsensitive(var.ca == null) ? 1 : 0
  algorithm   = "ECDSA"
  ecdsa_curve = "P256"
}

resource "tls_self_signed_cert" "ca" {
  count                 = length(tls_private_key.ca)
  private_key_pem       = tls_private_key.ca[0].private_key_pem
  is_ca_certificate     = true
  allowed_uses          = ["cert_signing", "crl_signing"]
  validity_period_hours = 30 * 365 * 24
  early_renewal_hours   = 90 * 24

  subject {
    common_name = "lvs-agent CA"
  }
}

resource "tls_private_key" "this" {
  for_each    = local.certificates
  algorithm   = "ECDSA"
  ecdsa_curve = "P256"
}

resource "tls_cert_request" "this" {
  for_each        = local.certificates
  private_key_pem = tls_private_key.this[each.key].private_key_pem
  dns_names       = each.value.dns_names
  ip_addresses    = each.value.ip_addresses
  uris            = each.value.uris

  subject {
    common_name = each.value.common_name
  }
}

resource "tls_locally_signed_cert" "this" {
  for_each              = local.certificates
  cert_request_pem      = tls_cert_request.this[each.key].cert_request_pem
  ca_cert_pem           = local.ca_cert_pem
  ca_private_key_pem    = local.ca_key_pem
  allowed_uses          = ["digital_signature", each.value.use]
  validity_period_hours = var.validity_days * 24
  early_renewal_hours   = min(90 * 24, var.validity_days * 8)
}
