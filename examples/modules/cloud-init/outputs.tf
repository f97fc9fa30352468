output "user_data" {
  description = "cloud-init user data of each director. It contains that director's private keys."
  value       = local.user_data
  sensitive   = true
}

output "ca_cert_pem" {
  description = "CA certificate for the provider block."
  value       = nonsensitive(local.ca_cert_pem)
}

output "token" {
  description = "API token for the provider block."
  value       = local.token
  sensitive   = true
}

output "bundles" {
  description = "Current certificates of each director, for renewal with lvs-agent init --bundle."
  value       = local.bundles
  sensitive   = true
}
