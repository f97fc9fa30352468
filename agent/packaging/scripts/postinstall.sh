#!/bin/sh
# Runs after the files are installed. dpkg passes "configure" and the previous version, if any. rpm passes the number of
# installed versions.
set -e
# An rpm transaction cannot roll back, so its scriptlets report a failure and succeed.
case "$1" in [0-9]*) trap 'exit 0' EXIT ;; esac

# The unit must be active to take part in a shutdown. Starting it runs no program, so policy-rc.d does not apply.
# It starts after multi-user.target, which may be waiting for this script.
start_shutdown_unit() {
	if systemctl is-enabled --quiet lvs-agent-shutdown; then
		systemctl start --no-block lvs-agent-shutdown || :
	fi
}

first=
case "$1" in
configure) [ -n "$2" ] || first=yes ;;
1) first=yes ;;
[2-9]) ;;
abort-remove)
	[ -d /run/systemd/system ] || exit 0
	deb-systemd-invoke start lvs-agent.service
	start_shutdown_unit
	exit 0
	;;
*) exit 0 ;;
esac

systemd-sysusers lvs-agent.conf
rm -f /var/lib/lvs-agent-removed # see preremove.sh

# A manually installed unit takes precedence over the packaged one. Remove it if it is an unmodified copy from this
# version or from the previous release.
unit=/etc/systemd/system/lvs-agent.service
if [ -f "$unit" ] && [ ! -L "$unit" ]; then
	first=
	[ ! -e /etc/lvs-agent/ca-key.pem ] || chown root: /etc/lvs-agent/ca-key.pem # previously owned by the service user
	case "$(sha256sum <"$unit")" in
	858319f0b26e506cfa7c690581d8b02f5fe67e790636fb2a2e4664bf374f495f*) known=yes ;; # 0.10.0
	*) cmp -s "$unit" /usr/lib/systemd/system/lvs-agent.service && known=yes || known= ;;
	esac
	if [ -n "$known" ]; then
		enabled=$(systemctl is-enabled lvs-agent 2>/dev/null) || :
		rm "$unit"
		[ "$enabled" != enabled ] || systemctl --quiet --no-reload reenable lvs-agent
	else
		cat <<-END
			lvs-agent: $unit differs from the packaged unit, so it was kept and takes precedence.
			To use the packaged unit, move your changes to a drop-in (systemctl edit lvs-agent) and remove the file.
		END
	fi
fi
# A director needs reader.pem to query the others. If it was set up without one, issue it, provided that the CA key is here.
if [ -e /etc/lvs-agent/ca-key.pem ] && [ -e /etc/lvs-agent/server.pem ] && [ ! -e /etc/lvs-agent/reader.pem ]; then
	lvs-agent renew --missing >/dev/null || echo 'lvs-agent: the status page on this director cannot show the other directors: run lvs-agent renew.'
fi
# The service does not start without agent.hcl, so it is safe to enable it before lvs-agent init.
case "$1,$first" in
configure,yes) deb-systemd-helper enable lvs-agent.service >/dev/null ;;
configure,) deb-systemd-helper update-state lvs-agent.service >/dev/null ;;
*,yes) systemctl --quiet --no-reload preset lvs-agent ;;
esac
# Enable the shutdown unit only when it is new, so that it stays disabled or masked. A preset would disable it on most rpm systems.
if [ "$1" = configure ]; then
	deb-systemd-helper --quiet was-enabled lvs-agent-shutdown.service && action=enable || action=update-state
	deb-systemd-helper "$action" lvs-agent-shutdown.service >/dev/null || :
elif [ -e /run/lvs-agent-shutdown.new ]; then
	rm /run/lvs-agent-shutdown.new
	systemctl --quiet --no-reload enable lvs-agent-shutdown || :
fi
if [ -n "$first" ] && [ ! -e /etc/lvs-agent/agent.hcl ]; then
	echo 'lvs-agent: to set up this host as a director, run lvs-agent init.'
fi

[ -d /run/systemd/system ] || exit 0
if ! systemctl is-active --quiet lvs-agent; then
	systemctl daemon-reload
	start_shutdown_unit
	exit 0
fi
if [ "$1" = configure ] && [ -x /usr/sbin/policy-rc.d ]; then
	policy=0
	/usr/sbin/policy-rc.d lvs-agent.service restart || policy=$?
	if [ "$policy" = 101 ]; then
		systemctl daemon-reload
		start_shutdown_unit
		echo 'lvs-agent: policy-rc.d forbids restarts, so the previous version still runs. To start the new one, run lvs-agent upgrade.'
		exit 0
	fi
fi

# Upgrade in place. If that fails, the old agent keeps running. A drop-in may specify a different configuration file.
pid=$(systemctl show --property=MainPID --value lvs-agent)
config=$(tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n 's/^--config=//p; /^--config$/ { n; p; }')
upgraded=yes
lvs-agent upgrade --config "${config:-/etc/lvs-agent/agent.hcl}" || upgraded=

# This follows the upgrade, because systemd does not respond while it reloads, and the agent's unit checks query it.
systemctl daemon-reload
# An upgrade does not restart the service, so nothing else would start these. systemctl reports a failure.
systemctl start lvs-agent-hide-keys.path lvs-agent-hide-keys.service || :
start_shutdown_unit

if [ -z "$upgraded" ]; then
	cat >&2 <<-END
		lvs-agent: the new version is installed, but the previous version is still running. A restart would start the new one.
		If the error above asks for a restart, restart the agent. Otherwise fix the error, then run lvs-agent upgrade.
	END
	[ "$1" != configure ] || echo 'After that, run dpkg --configure lvs-agent to finish the installation.' >&2
	exit 1
fi
if [ -e /run/lvs-agent.before ]; then
	systemctl cat lvs-agent | grep -v '^ *#' | cmp -s - /run/lvs-agent.before || cat <<-END
		lvs-agent: the systemd unit has changed. Some settings, such as privileges, only take effect at the next restart.
		To restart a director without downtime, see the guide "Upgrading and Rebooting".
	END
	rm /run/lvs-agent.before
fi
