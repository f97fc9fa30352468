variable "directors" {
  description = "Agent endpoint of each director."
  type        = map(string)
  default = {
    d1 = "https://192.0.2.11:8443"
    d2 = "https://192.0.2.12:8443"
    d3 = "https://192.0.2.13:8443"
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

variable "interface" {
  description = "Network interface for connection sync."
  type        = string
  default     = "eth0"
}

variable "router" {
  description = "Address of the router on the directors' network, and its AS number."
  type        = object({ address = string, as = number })
  default     = { address = "192.0.2.1", as = 65000 }
}

variable "local_as" {
  description = "AS number of the directors."
  type        = number
  default     = 65001
}

variable "bfd_interval" {
  description = "Interval between BFD packets. A director is declared down after three missed packets."
  type        = string
  default     = "300ms"
}

variable "address" {
  description = "Anycast VIP of the service. It must be outside the directors' subnets."
  type        = string
  default     = "203.0.113.100"
}

variable "ports" {
  description = "Ports of the service and of its real servers."
  type        = list(number)
  default     = [80]
}

variable "real_servers" {
  description = "Addresses of the real servers."
  type        = list(string)
  default     = ["192.0.2.21", "192.0.2.22"]
}
