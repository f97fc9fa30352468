
# The rest of the first process of a machine without a disk: runs what the lab asks for, and takes leave of every process
# that has lost its parent.
busybox hostname "$name"
busybox mkdir -p /run/lab
busybox mount -t hostfs -o "$share" lab /run/lab
sh /run/lab/serve &
wait
busybox poweroff -f
