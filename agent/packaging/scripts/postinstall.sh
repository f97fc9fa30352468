#!/bin/sh
# Runs when the package's files are there. dpkg says "configure" and the version before, if there was one, and rpm how
# many versions there are.
set -e
# An rpm transaction cannot roll back, so its scriptlets report a failure and succeed.
case "$1" in [0-9]*) trap 'exit 0' EXIT ;; esac

first=
case "$1" in
configure) [ -n "$2" ] || first=yes ;;
1) first=yes ;;
[2-9]) ;;
abort-remove)
	[ ! -d /run/systemd/system ] || deb-systemd-invoke start lvs-agent.service
	exit 0
	;;
*) exit 0 ;;
esac

systemd-sysusers lvs-agent.conf
rm -f /var/lib/lvs-agent-removed # see preremove.sh

# The first release was installed by hand, with a unit in a folder that has precedence over the package's. That unit goes,
# unless somebody has changed it.
unit=/etc/systemd/system/lvs-agent.service
if [ -f "$unit" ] && [ ! -L "$unit" ]; then
	first=
	[ ! -e /etc/lvs-agent/ca-key.pem ] || chown root: /etc/lvs-agent/ca-key.pem # it was the service's
	case "$(sha256sum <"$unit")" in
	de45720abdf3afa202bbc76c65bd7239dc8dac77f79875d939a4861051a5c5a5*) known=yes ;;
	*) cmp -s "$unit" /usr/lib/systemd/system/lvs-agent.service && known=yes || known= ;;
	esac
	if [ -n "$known" ]; then
		enabled=$(systemctl is-enabled lvs-agent 2>/dev/null) || :
		rm "$unit"
		[ "$enabled" != enabled ] || systemctl --quiet --no-reload reenable lvs-agent
	else
		cat <<-END
			lvs-agent: $unit is not as it was released. So it stays, and hides the package's. To use that one, put your
			changes into a drop-in (systemctl edit lvs-agent), and remove the file.
		END
	fi
fi
# Earlier versions made no certificate to ask the other directors with. On the director that has the CA's key it can be made.
if [ -e /etc/lvs-agent/ca-key.pem ] && [ -e /etc/lvs-agent/server.pem ] && [ ! -e /etc/lvs-agent/reader.pem ]; then
	lvs-agent renew --missing >/dev/null || echo 'lvs-agent: the page of this director does not show the others: run lvs-agent renew.'
fi
# Without agent.hcl the service does not start. So it can be enabled before lvs-agent init.
case "$1,$first" in
configure,yes) deb-systemd-helper enable lvs-agent.service >/dev/null ;;
configure,) deb-systemd-helper update-state lvs-agent.service >/dev/null ;;
*,yes) systemctl --quiet --no-reload preset lvs-agent ;;
esac
if [ -n "$first" ] && [ ! -e /etc/lvs-agent/agent.hcl ]; then
	echo 'lvs-agent: lvs-agent init makes this machine a director.'
fi

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
systemctl is-active --quiet lvs-agent || exit 0
if [ "$1" = configure ] && [ -x /usr/sbin/policy-rc.d ]; then
	policy=0
	/usr/sbin/policy-rc.d lvs-agent.service restart || policy=$?
	if [ "$policy" = 101 ]; then
		echo 'lvs-agent: policy-rc.d forbids restarts, so the previous version still runs. To start the new one, run lvs-agent upgrade.'
		exit 0
	fi
fi
# An upgrade does not restart the service, so nothing else would start these. systemctl reports a failure.
systemctl start lvs-agent-hide-keys.path lvs-agent-hide-keys.service || :

# The new agent takes over from the one that runs, or that one goes on. A drop-in may have given it another file.
config=$(tr '\0' '\n' <"/proc/$(systemctl show --property=MainPID --value lvs-agent)/cmdline" |
	sed -n 's/^--config=//p; /^--config$/ { n; p; }')
if ! lvs-agent upgrade --config "${config:-/etc/lvs-agent/agent.hcl}"; then
	cat >&2 <<-END
		lvs-agent: the new version is installed, and the agent before it still runs. A restart would start the new one. So
		mend what it says above, and run lvs-agent upgrade.
	END
	[ "$1" != configure ] || echo 'Then dpkg --configure lvs-agent finishes the installation.' >&2
	exit 1
fi
if [ -e /run/lvs-agent.before ]; then
	systemctl cat lvs-agent | grep -v '^ *#' | cmp -s - /run/lvs-agent.before || cat <<-END
		lvs-agent: the service's settings have changed. Some of them, such as its rights, take effect with the next restart. The
		guide "Upgrading agents" says how to restart a director without its clients noticing.
	END
	rm /run/lvs-agent.before
fi
