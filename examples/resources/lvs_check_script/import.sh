# Import by name.
terraform import lvs_check_script.haproxy_unit haproxy-unit
