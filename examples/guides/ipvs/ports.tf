# Passive FTP: persistence sends a client's data connections to the server that has its control connection.
resource "lvs_virtual_server" "ftp" {
  name              = "ftp"
  address           = "192.0.2.100"
  port              = 21
  additional_ports  = [990, "30000-31000"]
  forwarding_method = "dr"
  persistence       = { timeout = "10m" }
  health_check      = { tcp = { port = 21 } }
}

resource "lvs_real_server_group" "ftp" {
  virtual_server = lvs_virtual_server.ftp.name
  servers = {
    "192.0.2.41:0" = {}
    "192.0.2.42:0" = {}
  }
}
