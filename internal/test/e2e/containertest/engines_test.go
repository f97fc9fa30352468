package containertest

// engine has the shell commands that operate a container engine. They run in a copy of examples/container, with the image
// archive in /mnt.
type engine struct {
	// tools are directories in bin/tools.
	tools []string
	// setup starts the engine and loads the image.
	setup string
	// run and exec are prefixes for the agent's arguments: run uses a temporary container, and exec the agent's.
	run, exec string
	// up replaces any container with a new one.
	up string
	// kill sends SIGKILL and prevents a restart.
	kill, stop, logs string
}

// The VMs have no iptables, and host networking needs none.
var compose = engine{
	tools: []string{"vm-docker", "vm-compose"},
	setup: `
		systemd-run --quiet --unit=docker --service-type=notify dockerd --iptables=false --bridge=none --ip-forward=false
		docker load --input /mnt/*.tar
		echo LVS_VERSION=` + tag + ` >.env`,
	run:  "docker-compose run --rm agent ",
	exec: "docker exec lvs-agent lvs-agent ",
	up:   "docker-compose up --detach --force-recreate",
	kill: "docker kill lvs-agent",
	stop: "docker stop lvs-agent",
	logs: "docker logs lvs-agent",
}

// Podman runs the static pod in place of a kubelet.
var pod = engine{
	tools: []string{"vm-podman"},
	setup: `
		cp -r /opt/vm-podman/etc/containers /etc/
		cp -r /opt/vm-podman/usr/share/containers /usr/share/
		podman load --input /mnt/*.tar
		mkdir /etc/lvs-agent
		sed -i s/TAG/` + tag + `/ static-pod.yaml`,
	run:  "podman run --rm --network host --uts host --volume /etc/lvs-agent:/etc/lvs-agent " + image + " ",
	exec: "podman exec lvs-agent-agent lvs-agent ",
	up:   "podman kube play --replace static-pod.yaml",
	kill: "podman kill lvs-agent-agent",
	stop: "podman stop lvs-agent-agent",
	logs: "podman logs lvs-agent-agent",
}
