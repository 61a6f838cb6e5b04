#!/bin/bash
# A container on a host with systemd and control groups of version 2 alone: scope.sh SWARM. Its limit holds in its scope, and it outlives the daemon.
set -eu
trap 'echo "FAILED at: $BASH_COMMAND"; swarm service ps --no-trunc web; systemd-cgls --no-pager /swarmnet.slice' ERR
PATH=$(dirname "$1"):$PATH
until_ok() { local end=$((SECONDS + 90)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
ip link add eth0 type veth peer name other
ip addr add 192.0.2.11/24 dev eth0
ip link set eth0 up
systemd-run --unit swarm -p Type=notify -p KillMode=process -p Delegate=yes -p Restart=always "$1" daemon
swarm init --advertise-addr 192.0.2.11 --dispatcher-heartbeat 5m
tar c -C / bin/busybox | swarm import - busybox
swarm service create --detach --no-resolve-image --name web --limit-memory 64m busybox /bin/busybox sleep 10000
runs() { id=$(swarm ps -q --no-trunc) && [ -n "$id" ]; }
until_ok runs
pid=$(swarm inspect --format '{{.State.Pid}}' "$id")
group=$(cut -d: -f3 "/proc/$pid/cgroup")
[ "$group" = "/swarmnet.slice/swarmnet-$id.scope/container" ]
[ "$(cat "/sys/fs/cgroup$group/memory.max")" = $((64 << 20)) ]
systemctl is-active "swarmnet-$id.scope"
systemctl restart swarm
[ "$(swarm exec "$id" /bin/busybox echo still here)" = "still here" ]
[ "$(swarm inspect --format '{{.State.Pid}}' "$id")" = "$pid" ]
swarm service rm web
ended() { ! systemctl is-active "swarmnet-$id.scope"; }
until_ok ended
echo "all held"
