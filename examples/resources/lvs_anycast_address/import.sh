# Import by name.
terraform import lvs_anycast_address.web web
