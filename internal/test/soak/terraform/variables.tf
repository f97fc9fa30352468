variable "token" {
  type      = string
  sensitive = true
}

variable "ca_cert_file" {
  type = string
}

variable "keyed" {
  type = map(number)
}

variable "listed" {
  type = list(number)
}
