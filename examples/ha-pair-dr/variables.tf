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

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}

variable "virtual_router_id" {
  description = "Virtual router ID (VRID), 1 to 255. It must be unique on the network."
  type        = number
  default     = 51
}

variable "virtual_address" {
  description = "VIP of the service, with the prefix length of its subnet."
  type        = string
  default     = "192.0.2.100/24"
}

variable "advertisement_interval" {
  description = "Interval between VRRP adverts. Failover after a crash takes a little over three intervals."
  type        = string
  default     = "1s"
}

variable "port" {
  description = "Port of the service and of its real servers."
  type        = number
  default     = 80
}

variable "scheduler" {
  description = "IPVS scheduler."
  type        = string
  default     = "wrr"
}

variable "forwarding_method" {
  description = "Forwarding method: nat, dr or tunnel. With dr and tunnel, the real servers must have the VIP and must not reply to ARP for it."
  type        = string
  default     = "dr"
}

variable "real_servers" {
  description = "Real servers (backends) of the service."
  type = map(object({
    address = string
    weight  = optional(number, 1)
  }))
  default = {
    rs1 = { address = "192.0.2.21" }
    rs2 = { address = "192.0.2.22" }
  }
}

variable "health_path" {
  description = "HTTP path for which a healthy server returns 2xx. If null, the check only opens a TCP connection."
  type        = string
  default     = null
}

variable "check_interval" {
  description = "Interval between health checks of a server."
  type        = string
  default     = "1s"
}

variable "check_timeout" {
  description = "Timeout of each health check."
  type        = string
  default     = "500ms"
}

variable "check_command" {
  description = "Program and arguments to run on each director. If it fails, the VIP fails over. Example: [\"/etc/lvs-agent/scripts/ping-gateway\", \"192.0.2.1\"]."
  type        = list(string)
  default     = null
}

variable "require_vip" {
  description = "Whether a real server must also respond on the VIP to pass its check. By default, a derived probe tests the VIP. Ignored with nat."
  type        = bool
  default     = null
}
