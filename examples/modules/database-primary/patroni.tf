variable "patroni" {
  description = "Set this to `true` or `{}` if Patroni manages PostgreSQL, so that the VIP follows its leader. It takes the `port` (8008) and `tls` of the REST API and the `dcs_endpoints` of etcd or another store."
  type        = any
  default     = null

  validation {
    condition     = var.patroni == null || var.patroni == false || var.engine == "postgresql"
    error_message = "Patroni needs engine = \"postgresql\"."
  }

  validation {
    condition     = var.patroni == null || var.patroni == true || var.patroni == false || can(keys(var.patroni))
    error_message = "Set patroni to true, false, or an object such as { port = 8008 }."
  }
}

variable "patroni_client_key_pem" {
  description = "PEM key of `patroni.tls.client_cert_pem`. It is stored in no plan or state, and is sent again when the certificate changes."
  type        = string
  default     = null
  sensitive   = true
  ephemeral   = true

  validation {
    condition     = try(length(var.patroni_client_key_pem) > 0, false) == (local.patroni_certificate != null)
    error_message = "Set patroni_client_key_pem and patroni.tls.client_cert_pem together."
  }
}

locals {
  uses_patroni = var.patroni != null && var.patroni != false

  # A conditional would need both results to have the same type.
  patroni_settings = [var.patroni, {}][var.patroni == true ? 1 : 0]

  patroni_certificate = try(var.patroni.tls.client_cert_pem, null)

  patroni_key = {
    client_key_pem_wo = local.patroni_certificate == null ? null : var.patroni_client_key_pem

    # A new key always has a new certificate.
    client_key_pem_wo_version = local.patroni_certificate == null ? null : 1 + parseint(substr(sha256(local.patroni_certificate), 0, 7), 16)
  }

  patroni = !local.uses_patroni ? null : merge(local.patroni_settings, {
    for name, tls in provider::lvs::strict("lvs_check_script.postgresql.patroni", local.patroni_settings) :
    name => merge(tls, local.patroni_key) if name == "tls" && tls != null
  })
}
