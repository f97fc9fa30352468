#!/bin/sh
# The arguments are INSTANCE, its name, its new state and its priority.
echo "$3" >"/run/vrrp-$2.state"
