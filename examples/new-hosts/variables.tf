variable "package_url" {
  description = "URL from which the hosts download the agent's package."
  type        = string
}

variable "package_sha256" {
  description = "SHA-256 checksum of that package."
  type        = string
}

variable "vm_script" {
  description = "Command that manages VMs. `create NAME ADDRESS` boots one with $USER_DATA, and `destroy NAME` shuts it down and deletes it."
  type        = string
}

variable "interface" {
  description = "Network interface for the VIP."
  type        = string
  default     = "eth0"
}
