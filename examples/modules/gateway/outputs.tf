output "addresses" {
  description = "Gateway address of each network."
  value       = { for name, network in var.networks : name => split("/", network.virtual_address)[0] }
}

output "status" {
  description = "State of each network's VRRP instance on each director."
  value       = { for name, instance in lvs_vrrp_instance.this : name => instance.director_status }
}
