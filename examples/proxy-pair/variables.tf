variable "directors" {
  description = "Agent endpoint and VRRP priority of each director."
  type = map(object({
    endpoint = string
    priority = number
  }))
  default = {
    d1 = { endpoint = "https://192.0.2.11:8443", priority = 150 }
    d2 = { endpoint = "https://192.0.2.12:8443", priority = 100 }
  }
}

variable "token" {
  description = "API token with the write scope. Defaults to the LVS_TOKEN environment variable."
  type        = string
  sensitive   = true
  default     = null
}

variable "ca_cert_file" {
  description = "Path to the certificate of the CA that signed the agents' certificates. Defaults to the system trust store."
  type        = string
  default     = null
}

variable "unit" {
  description = "systemd unit of the proxy."
  type        = string
  default     = "haproxy.service"
}

variable "health_path" {
  description = "Path on ports 80 and 443 for which the proxy returns 200."
  type        = string
  default     = "/healthz"
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}
