variable "endpoints" {
  description = "Where the agent of each director listens, such as { d1 = \"https://192.0.2.11:8443\", d2 = \"https://192.0.2.12:8443\" }."
  type        = map(string)
}

variable "ca_cert_file" {
  description = "File of the CA that signed the agents' certificates. Defaults to the system's CAs."
  type        = string
  default     = null
}

variable "migrating" {
  description = "Set to true while a director still runs keepalived, to omit the settings that need an agent on all of them."
  type        = bool
  default     = false
}

variable "auth_pass" {
  description = "auth_pass in d1/keepalived.conf:13."
  type        = string
  sensitive   = true
  ephemeral   = true
}
