variable "name" {
  description = "Name of the VRRP instance, and prefix of the names of its checks."
  type        = string
  default     = "proxy"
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
  description = "systemd unit of the proxy, such as haproxy.service."
  type        = string
}

variable "health_port" {
  description = "Port on 127.0.0.1 on which the proxy serves health_path over plain HTTP."
  type        = number
  default     = 80
}

variable "health_path" {
  description = "Path for which the proxy itself returns 2xx, whatever the state of its backends."
  type        = string
  default     = "/healthz"
}

variable "service_ports" {
  description = "Ports that clients use. The backup probes them, and the host firewall must pass them. Defaults to health_port if that is 80."
  type        = list(string)
  default     = null
}

variable "recommended" {
  description = "Keeps the VIP away from a host whose service fails repeatedly or that has lost its router, and lets open connections finish after a planned move."
  type        = bool
  default     = true
  nullable    = false
}

variable "drain_timeout" {
  description = "How long open connections can finish on the previous director after a planned move. Defaults to 5m with recommended."
  type        = string
  default     = null
}
