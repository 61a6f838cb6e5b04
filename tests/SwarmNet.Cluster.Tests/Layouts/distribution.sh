#!/bin/bash
# distribution.sh SWARM: runs in tests/tools/systemd-bed.sh, from the repository's root. The first host has udev, systemd-networkd with a
# .network file that matches every Ethernet link, resolved's stub, NetworkManager and crun. The second host is a namespace with runc.
set -eu
swarm=$1
[ -e /bed/command ] || { echo "distribution.sh changes the system: run it in systemd-bed.sh" >&2; exit 2; }
trap 'echo "FAILED at: $BASH_COMMAND"; networkctl; ip addr; ip route; ip rule; tail -n 30 /run/*.log; $swarm service ps --no-trunc web' ERR
trap 'systemctl kill -s KILL "swarmnet-*.scope" "two-*.scope"' EXIT # else the host waits for them to end
until_ok() { local end=$((SECONDS + 240)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
at() { nsenter --net="/run/netns/$1" "${@:2}"; }
two() { DOCKER_HOST=unix:///run/two/swarm.sock $swarm "$@"; }
step() { echo "# $* ($SECONDS s)"; }

step "the distribution's services"
# Of udev's rules only those for links: the kernel's other devices are the machine's.
tar c -C artifacts/unpacked/distribution --exclude='usr/share/doc' --exclude='usr/share/locale' --exclude='usr/share/man' \
    --exclude='*.wants' --exclude=./run --exclude=./var . | tar x -C / --keep-directory-symlink
find /lib/udev/rules.d -name '*.rules' ! -name '*-net-*' ! -name '*-nm-unmanaged*' ! -name '99-systemd*' -delete
systemd-sysusers
install -D packaging/00-swarmnet.network /lib/systemd/network/00-swarmnet.network -m 644
install -D packaging/networkmanager.conf /usr/lib/NetworkManager/conf.d/00-swarmnet.conf -m 644
printf '[Match]\nName=eth0\n[Network]\nAddress=192.0.2.11/24\nGateway=192.0.2.100\nDNS=192.0.2.100\n' >/etc/systemd/network/10-eth0.network
printf '[Match]\nName=two outside\n[Link]\nUnmanaged=yes\n' >/etc/systemd/network/10-peers.network
printf '[Match]\nName=*\nType=!loopback\n[Network]\nDHCP=yes\n' >/etc/systemd/network/99-all.network
printf '[main]\ndns=none\n[keyfile]\nunmanaged-devices=interface-name:eth0;interface-name:two;interface-name:outside\n' \
    >/etc/NetworkManager/NetworkManager.conf
printf '[Service]\nWatchdogSec=0\nTimeoutStartSec=600\n' | install -D -m 644 /dev/stdin /etc/systemd/system/service.d/slow.conf
ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
systemctl daemon-reload
systemctl start systemd-udevd
udevadm trigger --action=add --subsystem-match=net

# The link to the others is a bridge, so that they need no switch.
ip link add name eth0 type bridge
for host in two:12 outside:100; do
    ip netns add "${host%:*}"
    ip link add name "${host%:*}" type veth peer name eth0 netns "${host%:*}"
    ip link set "${host%:*}" master eth0 up
    printf 'addr add 192.0.2.%s/24 dev eth0\nlink set lo up\nlink set eth0 up\n' "${host#*:}" | at "${host%:*}" ip -batch -
done
systemctl start systemd-networkd systemd-resolved NetworkManager
probe=/run/probe
musl-gcc -static -o $probe tests/SwarmNet.Cluster.Tests/Layouts/probe.c
at outside $probe serve 7000 &
at outside $probe resolver 192.0.2.100 &
until_ok getent ahostsv4 outside.example >/dev/null

step "udev replaces a MAC address that the kernel chose"
udevadm settle
[ "$(cat /sys/class/net/two/addr_assign_type)" = 3 ]

step "a swarm of two hosts"
install -D "$(command -v crun)" /opt/crun/crun
rm "$(command -v crun)"
PATH=/opt/crun:$PATH $swarm daemon >/run/one.log 2>&1 &
# Each host needs its own folder for the socket of wireguard-go.
mkdir -p /run/wireguard
at two unshare --mount --propagation slave sh -c 'mount -t tmpfs tmpfs /run/wireguard && exec "$@"' sh \
    "$swarm" daemon --data-root /var/lib/swarmnet/two --exec-root /run/two --hostname two --cgroup-parent two --docker-socket=false \
    >/run/two.log 2>&1 &
until_ok [ -S /run/swarmnet/swarm.sock ]
until_ok [ -S /run/two/swarm.sock ]
[ "$($swarm info --format '{{.DefaultRuntime}}') $(two info --format '{{.DefaultRuntime}}')" = "crun runc" ]
until_ok "$swarm" init --advertise-addr 192.0.2.11 --dispatcher-heartbeat 5m >/dev/null
two swarm join --token "$($swarm swarm join-token -q worker)" 192.0.2.11:2377 || true # in the guest it may go on in the background
for client in "$swarm" two; do tar c -C /run probe | $client import - web >/dev/null; done
$swarm network create -d overlay demo >/dev/null
$swarm service create -d --no-resolve-image --name web --mode global --network demo --hostname '{{.Node.Hostname}}' --limit-memory 64m \
    -p 8080:7000 -p 8080:7000/udp web /probe serve 7000 >/dev/null
runs() { [ "$($swarm service ls --format '{{.Replicas}}')" = 2/2 ]; }
until_ok runs
task=$($swarm inspect --format '{{.State.Pid}}' "$($swarm ps -q)")
task_id=$($swarm ps -q)

requests() { local kind; for kind in tcp/64 tcp/1000000 udp/64 udp/8000; do echo "${kind%/*}/$1/$2/${kind#*/}"; done; }
ask() { # ask TARGET PORT COMMAND...: no request fails
    local all
    mapfile -t all < <(requests "$1" "$2")
    "${@:3}" ask "${all[@]}" >/run/asked.log && ! grep -q failed /run/asked.log
}
works() {
    local address tasks
    for address in 192.0.2.11 192.0.2.12; do
        ask $address 8080 at outside $probe && ! grep -qv ' 192.0.2.100' /run/asked.log || return 1
    done
    tasks=$($swarm exec "$task_id" /probe resolve tasks.web) && [ "$(wc -w <<<"$tasks")" = 2 ] || return 1
    for address in $tasks 192.0.2.100; do ask "$address" 7000 nsenter -n -t "$task" $probe || return 1; done
    ask web 7000 "$swarm" exec "$task_id" /probe && [ "$($swarm exec "$task_id" /probe resolve outside.example)" = 192.0.2.53 ] &&
        ask 192.0.2.11 8080 $probe && getent ahostsv4 outside.example >/dev/null
}
step "overlay, VIP, DNS through the stub, mesh and egress work"
until_ok works

step "udev, networkd and NetworkManager leave our links alone"
udevadm settle
[[ $(cat /sys/class/net/swgw*/address) == fe:42:* ]]
[ "$(networkctl --no-legend list 'swgw*' 'swarm_*' | awk '{ print $NF }' | sort -u)" = unmanaged ]
[ "$(nmcli -t -f DEVICE,STATE device | sed -n 's/^sw[^:]*://p' | sort -u)" = unmanaged ]
ours() { { ip rule; ip -4 route show table all; } | sort; }
before=$(ours)
systemctl restart systemd-networkd NetworkManager
until_ok works
[ "$(ours)" = "$before" ]
if grep Repaired /run/one.log; then false; fi

step "without our .network file networkd takes the links over, and the daemon restores what it removes"
rm /lib/systemd/network/00-swarmnet.network
systemctl restart systemd-networkd
until_ok grep -q Repaired /run/one.log
until_ok works

step "doctor finds no error"
healthy() { $swarm doctor >/run/doctor.log || true; grep -q '^2 nodes' /run/doctor.log && ! grep '^error' /run/doctor.log | grep -qv disk; }
until_ok healthy
echo "all held"
