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

variable "machines" {
  description = "Addresses of the application hosts."
  type        = list(string)
  default     = ["10.0.0.21", "10.0.0.22"]
}

variable "first_port" {
  description = "First of the ports that the application's instances listen on."
  type        = number
  default     = 9000
}

variable "ports" {
  description = "Number of instances on each host, on consecutive ports."
  type        = number
  default     = 250

  validation {
    condition     = var.ports >= 1 && var.ports <= 1024
    error_message = "Use 1 to 1024, the limit of Terraform's range(). For more servers, add hosts."
  }
}
