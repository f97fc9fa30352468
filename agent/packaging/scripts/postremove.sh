#!/bin/sh
# Runs after the files are removed. dpkg passes "remove", or "purge" to also delete configuration and state. rpm passes 0.
set -e
# An rpm transaction cannot roll back, so its scriptlets report a failure and succeed.
case "$1" in [0-9]*) trap 'exit 0' EXIT ;; esac

case "$1" in
remove | 0)
	[ ! -d /run/systemd/system ] || systemctl daemon-reload
	;;
purge)
	for unit in lvs-agent.service lvs-agent-shutdown.service; do
		deb-systemd-helper purge "$unit" >/dev/null
		rm -f "/etc/systemd/system/multi-user.target.wants/$unit" # if the helper has no record of it
	done

	# An agent in a container uses the same directories, and locks the state file.
	if [ -e /var/lib/lvs-agent/state.db ] && ! flock --nonblock /var/lib/lvs-agent/state.db true; then
		rm -f /var/lib/lvs-agent-removed
		echo 'lvs-agent: a running agent uses /var/lib/lvs-agent, so the state and /etc/lvs-agent were kept.'
		exit 0
	fi

	# The state records which kernel objects the agent owns, so release them before deleting it. After a reboot, which
	# empties /run, it owns none.
	if [ -e /var/lib/lvs-agent-removed ] && [ -d /run/lvs-agent ]; then
		[ -e /etc/lvs-agent/agent.hcl ] && config=/etc/lvs-agent/agent.hcl || config=/dev/null
		/var/lib/lvs-agent-removed release --ipvs --config "$config"
	fi
	rm -rf /var/lib/lvs-agent /var/lib/lvs-agent-removed /run/lvs-agent

	cd /etc/lvs-agent 2>/dev/null || exit 0
	rm -f agent.hcl server.pem server-key.pem reader.pem tokens
	[ -e ca-key.pem ] || rm -f ca.pem
	cd /
	# Keep the CA key and Terraform's credentials, which are needed for other directors, and the administrator's scripts.
	rmdir /etc/lvs-agent 2>/dev/null || echo "lvs-agent: these files were kept in /etc/lvs-agent: $(ls /etc/lvs-agent | tr '\n' ' ')"
	;;
esac
