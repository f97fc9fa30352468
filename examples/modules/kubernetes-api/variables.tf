variable "name" {
  description = "Name of the VRRP instance, and prefix of the names of its checks."
  type        = string
  default     = "kubernetes"
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
}

variable "virtual_address" {
  description = "IPv4 or IPv6 VIP, with the prefix length of its subnet, such as 192.0.2.100/24."
  type        = string
}

variable "priorities" {
  description = "VRRP priority of each director, 1 to 254. Use distinct values. The available director with the highest priority is active."
  type        = map(number)
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "port" {
  description = "Port of the API servers."
  type        = number
  default     = 6443
}

# Whether a map is set is known during the plan, even if its certificate comes from another resource.
variable "tls" {
  description = "Client certificate for `/readyz`, as `{ client_cert_pem = ... }`. It needs no role. Without it, an API server that rejects anonymous requests passes whenever it responds."
  type        = map(string)
  default     = null

  validation {
    condition     = var.tls == null ? true : keys(var.tls) == tolist(["client_cert_pem"])
    error_message = "Set only client_cert_pem, as in { client_cert_pem = file(\"check.pem\") }."
  }
}

variable "client_key_pem" {
  description = "PEM key of `tls.client_cert_pem`. It is stored in no plan or state, and is sent again when the certificate changes."
  type        = string
  default     = null
  sensitive   = true
  ephemeral   = true

  validation {
    condition     = try(length(var.client_key_pem) > 0, false) == (local.client_certificate != null)
    error_message = "Set client_key_pem and tls.client_cert_pem together."
  }
}

variable "expected_status" {
  description = "Status codes of `/readyz` that pass. Add `403` only if the cluster forbids that path, because a starting API server also returns it."
  type        = list(string)
  default     = ["200-299", "401"]
  nullable    = false
}

variable "recommended" {
  description = "Keeps the VIP away from a host whose service fails repeatedly or that has lost its router, and lets open connections finish after a planned move."
  type        = bool
  default     = true
  nullable    = false
}

variable "drain_timeout" {
  description = "How long open connections can finish on the previous director after a planned move. Defaults to 1m with recommended."
  type        = string
  default     = null
}
