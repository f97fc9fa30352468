
# The rest of a guest's first process: runs the command, writes its exit status next to this file, and halts.
work=${0%/*}
busybox hostname guest
modprobe -a veth bridge

# The command writes to a pipe, as it would anywhere, not to the file: a program that opens
# /dev/stdout to write would empty a file.
busybox mkfifo /run/output
cat </run/output >"$work/output" &
copier=$!
sh "$work/command" </dev/null >/run/output 2>&1
status=$?
# A process that the command left behind may hold the pipe open; what the command itself wrote is
# through long before this ends.
tries=0
while kill -0 "$copier" 2>/dev/null && [ "$tries" -lt 20 ]; do
	busybox usleep 50000
	tries=$((tries + 1))
done
echo "$status" >"$work/status"
busybox poweroff -f
