#!/bin/sh
# Runs on a machine of the lab, and there runs what the lab asks for: a line with the name of a folder, beside this file,
# that holds a command and its input. Its output and exit status go to the same folder, and then its name back.
cd /run/lab
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_CTYPE=C.UTF-8
export SYSTEMCTL_SKIP_SYSV=1 # or enabling a unit that also has an init script would reload systemd three times
unset LANG # or every program would load a dozen locale files
unset INVOCATION_ID JOURNAL_STREAM SYSTEMD_EXEC_PID # the service's, not the command's
# Timer slack for commands and for the services that systemd starts: see uml.InitPrologue.
for pid in 1 self; do echo 1000000 >/proc/$pid/timerslack_ns; done
exec 3<>/dev/ttyS0
stty raw -echo <&3
echo up >&3
# Reports each wait of 250 ms that takes twice as long, without starting a process. The uptime ignores steps of the clock.
bash -c 'exec 4<> <(:) || exit
	while read -r before _ </proc/uptime; do
		read -rt 0.25 -u 4
		read -r after _ </proc/uptime
		late=$(((10#${after/./} - 10#${before/./}) * 10 - 250))
		((late < 250)) || echo "late ${late}ms" >&3
	done' &
while read -r job <&3; do
	(
		exec 3>&-
		sh "$job/command" <"$job/input" >>"$job/stdout" 2>>"$job/stderr"
		echo $? >"$job/status"
		echo "$job" >/dev/ttyS0
	) &
done
