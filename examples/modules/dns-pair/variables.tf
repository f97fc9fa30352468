variable "name" {
  description = "Name of the VRRP instance, and prefix of the names of its checks."
  type        = string
  default     = "dns"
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

variable "unit" {
  description = "systemd unit of the name server, such as unbound.service."
  type        = string
}

variable "health_name" {
  description = "Name that the server on 127.0.0.1 resolves from its own data, without an upstream server."
  type        = string
  default     = "localhost"
  nullable    = false
}

variable "upstream_name" {
  description = "Name with a short TTL that only an upstream server resolves. Status reports a failure, but the VIP stays."
  type        = string
  default     = null
}

variable "service_ports" {
  description = "Ports that clients use. The backup probes them, and the host firewall must pass them."
  type        = list(string)
  default     = ["53", "53/udp"]
  nullable    = false
}

variable "recommended" {
  description = "Keeps the VIP away from a host whose service fails repeatedly or that has lost its router, and lets open connections finish after a planned move."
  type        = bool
  default     = true
  nullable    = false
}

variable "drain_timeout" {
  description = "How long open connections can finish on the previous director after a planned move. Defaults to 10s with recommended."
  type        = string
  default     = null
}
