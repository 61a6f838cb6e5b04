#!/bin/bash
# The life of the Debian package on a host that systemd runs: package.sh INSTALL-PAGE PACKAGE NEWER-PACKAGE HUB, which is the folder
# of a registry that stands for Docker Hub. Every step says what must hold.
set -eu
manual=$(realpath "$1") package=$(realpath "$2") newer=$(realpath "$3") hub=$4
trap 'echo "FAILED at: $BASH_COMMAND"; ip -br link; journalctl -u swarm --no-pager | tail -n 40; swarm service ps --no-trunc web || true' ERR
until_ok() { local end=$((SECONDS + 60)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.2; done; }
serves() { [ "$(swarm service ls --format '{{.Name}} {{.Replicas}}' 2>/dev/null)" = "web 2/2" ]; }
run_blocks() { sed -n '/^```sh run$/,/^```$/p' "$1" | grep -v '^```'; }
containers() { swarm ps -q --no-trunc -f name=^web | sort | while read -r id; do swarm inspect --format '{{.Id}} {{.State.Pid}}' "$id"; done; }
ip link add eth0 type veth peer name other
ip addr add 192.0.2.11/24 dev eth0
ip link set eth0 up; ip link set other up; ip link set lo up
# A new namespace inherits this setting, and a real host boots without forwarding.
echo 0 >/proc/sys/net/ipv4/ip_forward
echo "127.0.0.1 registry-1.docker.io" >>/etc/hosts
install -D "$hub/ca.pem" /etc/docker/certs.d/registry-1.docker.io/ca.crt
docker-registry serve "$hub/serve.yml" &

echo "# the install page's commands, as they stand there"
mkdir /newcomer; cp "$package" /newcomer/; cd /newcomer
run_blocks "$manual" >commands
bash -eux commands | tee said
grep "Welcome to nginx!" said
until_ok serves
[ "$(systemctl is-active swarm)" = active ]
[ "$(systemctl is-enabled swarm)" = enabled ]
[ "$(stat -c %G /run/swarmnet/swarm.sock)" = swarmnet ]
[ -s /lib/systemd/network/00-swarmnet.network ]
[ -s /usr/lib/NetworkManager/conf.d/00-swarmnet.conf ]
man -w swarm-service-create >/dev/null
[ -s /usr/share/doc/swarmnet/manual/docs/guides/install.md ]
# What a container with the socket mounted gets from it.
watcher=$(swarm run -d --name watcher --network none --stop-signal KILL -v /var/run/docker.sock:/docker.sock:ro nginx)
mounted=/proc/$(swarm inspect --format '{{.State.Pid}}' "$watcher")/root/docker.sock socket=$(stat -c %i /run/swarmnet/swarm.sock)
pings() { [ "$(curl -sS -m 60 --unix-socket "$mounted" http://engine/_ping)" = OK ]; }
swarm network create -d overlay demo >/dev/null
swarm service update --detach --no-resolve-image --network-add demo --limit-memory 64m --stop-grace-period 1s web >/dev/null
limited() { [ "$(swarm service inspect --format '{{.UpdateStatus.State}}' web)" = completed ]; }
until_ok limited
until_ok serves
before=$(containers)

echo "# containers are in scopes, and their limits hold there"
for id in $(cut -d' ' -f1 <<<"$before"); do systemctl is-active --quiet "swarmnet-$id.scope"; done
[ "$(systemctl show -P ControlGroup swarmnet.slice)" = /swarmnet.slice ]
systemctl is-active --quiet 'swarmnet-resolver-*.scope'
pid=$(head -n 1 <<<"$before" | cut -d' ' -f2)
group=$(grep -m 1 -E '^(0::|[0-9]+:memory:)' "/proc/$pid/cgroup" | cut -d: -f3)
[ "$(cat /sys/fs/cgroup"$group"/memory.max /sys/fs/cgroup/memory"$group"/memory.limit_in_bytes 2>/dev/null)" = $((64 << 20)) ]

echo "# the page is off until it is asked for, and then the daemon judges its tokens"
[ "$(systemctl is-enabled swarm-ui)" = disabled ]
{ systemctl start swarm-ui 2>&1 || true; } | grep -i "assertion failed"
# As on a minimal Debian, which lacks libnss-systemd: the unit's dynamic user has no passwd entry.
sed -i 's/ systemd//' /etc/nsswitch.conf
for part in cert key; do install -m 640 -g swarmnet "$hub/$part.pem" /etc/swarmnet/ui-$part.pem; done
systemctl start swarm-ui
page=https://registry-1.docker.io:8443 token=$(swarm access create viewer --role read-only)
until_ok curl -sf -o /dev/null --noproxy '*' --cacert "$hub/ca.pem" -H "Origin: $page" -d "{\"Secret\": \"$token\"}" $page/session
systemctl stop swarm-ui
[ "$(systemctl is-active swarm-ui)" = inactive ]
rm /etc/swarmnet/ui-*.pem

echo "# restart, reload and a killed daemon stop no container, and no tunnel"
swarm update --wireguard >/dev/null
is_encrypted() { swarm info | grep -q 'WireGuard: on'; }
tunnel() { ip -o link show swarm_wg | cut -d: -f1; wg show swarm_wg public-key; }
until_ok is_encrypted
first_tunnel=$(tunnel)
systemctl restart swarm
until_ok serves
[ "$(containers)" = "$before" ]
systemctl reload swarm
kill -9 "$(systemctl show -P MainPID swarm)"
until_ok serves
[ "$(containers)" = "$before" ]
pings

echo "# a stopped daemon's socket stays: connections wait for the next daemon, and the host's commands say that there is none"
systemctl stop swarm
systemctl is-active --quiet 'swarmnet-sockets-*.scope'
pings &
waiting=$!
{ swarm ps 2>&1 || true; } | grep "Is the daemon running?"
systemctl start swarm
wait $waiting

echo "# neither does an upgrade by the upgrade page's commands"
echo '{"labels": ["kept=yes"]}' >/etc/swarmnet/daemon.json
rm ./swarmnet_*.deb; cp "$newer" .
# The page tells its reader to wait until the restarted host is ready.
while read -r command; do until_ok bash -c "$command" </dev/null; done < <(run_blocks "${manual%/*}/../reference/upgrade.md")
[ -s "$(echo before-upgrade-*)" ]
[ "$(dpkg-query -W -f '${Version}' swarmnet)" = "$(dpkg-deb -f "$newer" Version)" ]
until_ok serves
[ "$(containers)" = "$before" ]
[ "$(swarm info --format '{{.Labels}}')" = "[kept=yes]" ]
pings
[ "$(stat -c %i /run/swarmnet/swarm.sock)" = "$socket" ]
[ "$(tunnel)" = "$first_tunnel" ]

echo "# remove: nothing runs, nothing is lost"
# As a socket that still closes does, this keeps the kernel from ending a task's namespace.
exec 9<"/proc/$(head -n 1 <<<"$before" | cut -d' ' -f2)/ns/net"
swarm run -d --name own --stop-timeout 1 nginx >/dev/null
dpkg -r swarmnet
for pid in $(cut -d' ' -f2 <<<"$before"); do [ ! -e "/proc/$pid" ]; done
[ "$(ip -br link | grep -cvE '^(lo|eth0|other|tunl0|gre0|gretap0|erspan0|sit0|ip6tnl0|ip6gre0|ip_vti0|ip6_vti0)[@ ]')" = 0 ]
# Forwarding stays on for another program's link, and then its guard stays too.
[ -z "$(nft list tables 2>/dev/null | sed '/ swarmnet_forwarding$/d')" ]
[ "$(cat /proc/sys/net/ipv4/ip_forward)" = 0 ] || nft list table ip swarmnet_forwarding >/dev/null
[ -z "$(mount | sed -n '\:/run/swarmnet/:p')" ]
[ -z "$(find /run/swarmnet /run/docker.sock -maxdepth 1 '(' -type s -o -type l ')' 2>/dev/null)" ]
[ -z "$(pgrep -f 'socket-keepe[r]')" ]
exec 9<&-
dpkg -i "$package"
until_ok serves
until_ok is_encrypted
[ "$(tunnel | tail -n 1)" = "$(tail -n 1 <<<"$first_tunnel")" ]

echo "# purge"
echo row >"$(swarm volume inspect --format '{{.Mountpoint}}' "$(swarm volume create only-copy)")/file"
purged=$(dpkg -P swarmnet)
grep 'the volumes stay in /var/lib/swarmnet/volumes' <<<"$purged"
[ "$(cat /var/lib/swarmnet/volumes/only-copy/_data/file)" = row ]
[ "$(echo /var/lib/swarmnet/*)" = "/var/lib/swarmnet/format.json /var/lib/swarmnet/volumes" ]
for gone in /etc/swarmnet /run/swarmnet /usr/bin/swarm; do [ ! -e $gone ]; done
[ -z "$(getent group swarmnet)" ]
[ -z "$(systemctl list-units --no-legend 'swarm*')" ]
echo "all held"
