# Import by name. The password is not imported: if the peer has one, set it for the next apply.
terraform import lvs_bgp_peer.router router
