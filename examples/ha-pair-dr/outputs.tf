output "service" {
  description = "Address and port of the service."
  value       = "${lvs_virtual_server.web.address}:${lvs_virtual_server.web.port}"
}

output "directors" {
  description = "Names of the directors in the VRRP instance."
  value       = lvs_vrrp_instance.web.directors
}
