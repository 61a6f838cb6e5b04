#!/bin/bash
# The life of the Debian package on Debian's own kernel, with control groups of version 2 alone: package-guest.sh REPOSITORY. Few commands: each takes seconds there.
set -eu
trap 'echo "FAILED at: $BASH_COMMAND"; journalctl -u swarm --no-pager | tail -n 20; swarm service ps --no-trunc web; systemd-cgls --no-pager /swarmnet.slice' ERR
until_ok() { local end=$((SECONDS + 90)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
pids() { swarm inspect --format '{{.State.Pid}}' "$@"; }
limit() { cat "/sys/fs/cgroup$(cut -d: -f3 "/proc/$1/cgroup")/memory.max"; }
ip link add eth0 type veth peer name other
ip addr add 192.0.2.11/24 dev eth0
ip link set eth0 up
cd "$1"
export DPKG_DEB_COMPRESSOR_TYPE=none
# Reading this machine's packages takes dpkg long there. Dependencies are the matter of package.sh.
mount -t tmpfs dpkg /var/lib/dpkg
mkdir /var/lib/dpkg/{info,updates}
touch /var/lib/dpkg/status

echo "# a task has its limit in a scope"
dpkg --force-depends -i "$(scripts/package.sh)"
until_ok swarm init --advertise-addr 192.0.2.11 --dispatcher-heartbeat 5m # the first time may be too slow: the emulator translates its code meanwhile
tar c -C / bin/busybox | swarm import - busybox
swarm service create --detach --no-resolve-image --name web --limit-memory 64m --stop-signal KILL busybox /bin/busybox sleep 10000
runs() { id=$(swarm ps -q --no-trunc) && [ -n "$id" ]; }
until_ok runs
task=$(pids "$id")
[ "$(cut -d: -f3 "/proc/$task/cgroup")" = "/swarmnet.slice/swarmnet-$id.scope/container" ]
[ "$(limit "$task")" = $((64 << 20)) ]
systemctl is-active "swarmnet-$id.scope"

echo "# without D-Bus a container has no scope, and the daemon says so"
mv /run/dbus/system_bus_socket /run/dbus/away
alone=$(swarm run --detach --network none --memory 32m --stop-signal KILL busybox /bin/busybox sleep 10000)
mv /run/dbus/away /run/dbus/system_bus_socket
unscoped=$(pids "$alone")
until_ok journalctl -q -u swarm --grep "$alone runs outside of systemd's scopes"

echo "# an upgrade stops neither, and their limits hold"
daemon=$(systemctl show -P MainPID swarm)
dpkg --force-depends -i "$(scripts/package.sh 99~test)"
[ "$(systemctl show -P MainPID swarm)" != "$daemon" ]
[ "$(swarm exec "$id" /bin/busybox echo still here)" = "still here" ]
[ "$(pids "$id" "$alone" | paste -sd' ')" = "$task $unscoped" ]
[ "$(limit "$task") $(limit "$unscoped")" = "$((64 << 20)) $((32 << 20))" ]

echo "# a scope ends with its task"
swarm service rm web
ended() { ! systemctl is-active "swarmnet-$id.scope"; }
until_ok ended

echo "# purge"
dpkg -P swarmnet
for gone in "/proc/$unscoped" /usr/bin/swarm /etc/swarmnet /run/swarmnet /sys/fs/cgroup/swarmnet.slice; do [ ! -e "$gone" ]; done
[ -z "$(find /var/lib/swarmnet -mindepth 1 -maxdepth 1 ! -name volumes ! -name format.json)" ]
echo "all held"
