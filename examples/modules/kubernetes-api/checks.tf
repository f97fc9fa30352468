locals {
  client_certificate = try(var.tls.client_cert_pem, null)

  readyz = {
    port = var.port
    path = "/readyz"
    tls = {
      verify            = false # the probe stays on loopback
      client_cert_pem   = local.client_certificate
      client_key_pem_wo = local.client_certificate == null ? null : var.client_key_pem

      # A new key always has a new certificate.
      client_key_pem_wo_version = local.client_certificate == null ? null : 1 + parseint(substr(sha256(local.client_certificate), 0, 7), 16)
    }
  }
}

# Status 401 passes even with a certificate. It expires on all nodes at once, and the VIP must still leave a dead API server.
resource "lvs_check_script" "this" {
  name      = "${var.name}-readyz"
  http      = merge(local.readyz, { expected_status = var.expected_status })
  fall      = 2
  directors = keys(var.priorities)
}

# Reports a rejected certificate. Nothing tracks this check, so it never moves the VIP.
resource "lvs_check_script" "client_certificate" {
  count = var.tls == null ? 0 : 1

  name      = "${var.name}-client-certificate"
  http      = merge(local.readyz, { path = "/version" }) # needs no role, and no etcd
  interval  = "5s"
  directors = keys(var.priorities)
}
