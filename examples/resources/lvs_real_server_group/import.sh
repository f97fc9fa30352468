# Import by virtual server name. The next apply adopts servers that were created individually.
terraform import lvs_real_server_group.web web
