variable "machines" {
  description = "Address and VRRP priority of each host. The agent and the web server listen on that address."
  type = map(object({
    address  = string
    priority = number
  }))
  default = {
    d1 = { address = "192.0.2.11", priority = 150 }
    d2 = { address = "192.0.2.12", priority = 100 }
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
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "virtual_address" {
  description = "VIP of the service, with the prefix length of its subnet."
  type        = string
  default     = "192.0.2.100/24"
}

variable "port" {
  description = "Port of the service and of the web servers."
  type        = number
  default     = 80
}
