# Import by virtual server name, address and port.
terraform import 'lvs_real_server.web["a"]' web/192.0.2.21:80

# Enclose an IPv6 address in brackets.
terraform import 'lvs_real_server.six' 'web6/[2001:db8::21]:80'
