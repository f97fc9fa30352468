# Import by name. The directors that have the instance become its members.
terraform import lvs_vrrp_instance.web web
