#!/bin/bash
# A host that firewalld guards, a second one and a client outside. Every step says what must hold.
#   firewalld.sh GUIDE SWARM NETWORK FIREWALLD-PACKAGE...    NETWORK is the first three numbers of their addresses
set -eu
readme=$(realpath "$1") swarm=$(realpath "$2") net=$3; shift 3
trap 'echo "FAILED at: $BASH_COMMAND"; firewall-cmd --get-active-zones; cat /run/*.log; $swarm service ps --no-trunc web || true' ERR
trap 'systemctl kill -s KILL "swarmnet-*.scope"' EXIT # else the host waits for them to end
until_ok() { local end=$((SECONDS + 30)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.2; done; }
get() { curl -sf -m 2 "http://$1/" >/dev/null; }
at() { nsenter --net="/run/netns/$1" "${@:2}"; } # at HOST COMMAND...
two() { DOCKER_HOST=unix:///run/two/swarm.sock $swarm "$@"; }

# The link to the others is a bridge, so that they need no switch.
ip link add name eth0 type bridge
ip addr add "$net.11/24" dev eth0
ip link set eth0 up
for host in two:12 outside:100; do
    ip netns add "${host%:*}"
    ip link add name "${host%:*}" type veth peer name eth0 netns "${host%:*}"
    ip link set "${host%:*}" master eth0 up
    at "${host%:*}" ip addr add "$net.${host#*:}/24" dev eth0
    at "${host%:*}" ip link set lo up
    at "${host%:*}" ip link set eth0 up
done
echo "It works." >/run/index.html
busybox httpd -p 9999 -h /run
at outside busybox httpd -p 80 -h /run

dpkg -i "$@" >/dev/null
systemctl start firewalld
echo "# between the hosts: what the README says"
sed -n 's/.*`\(firewall-cmd [^`]*\)`.*/\1/p' "$readme" | bash -eux
$swarm daemon >/run/one.log 2>&1 &
# Each host needs its own folder for the socket of wireguard-go.
mkdir -p /run/wireguard
at two unshare --mount --propagation slave sh -c 'mount -t tmpfs tmpfs /run/wireguard && exec "$@"' sh \
    "$swarm" daemon --data-root /var/lib/swarmnet/two --exec-root /run/two --hostname two --cgroup-parent two --docker-socket=false \
    >/run/two.log 2>&1 &
until_ok [ -S /run/swarmnet/swarm.sock ]
until_ok [ -S /run/two/swarm.sock ]
$swarm init --advertise-addr "$net.11" >/dev/null
two swarm join --token "$($swarm swarm join-token -q worker)" "$net.11:2377"
for client in "$swarm" two; do tar c -C / bin/busybox -C /run index.html | $client import - web >/dev/null; done
$swarm network create -d overlay demo >/dev/null
$swarm service create -q --no-resolve-image --name web --mode global --network demo --publish 8080:80 web /bin/busybox httpd -f
task=$($swarm inspect --format '{{.State.Pid}}' "$($swarm ps -q)")
in_task() { nsenter --net="/proc/$task/ns/net" "$@"; }
export -f get

works() {
    # Published ports, with both tasks behind each; from a task to all tasks by name, and out.
    for _ in {1..8}; do at outside bash -c "get $net.11:8080" && at two bash -c "get $net.12:8080" || return 1; done
    in_task bash -c 'set -e; tasks=$(dig +short +time=1 @127.0.0.11 tasks.web); [ $(wc -w <<<"$tasks") = 2 ]; for task in $tasks; do get $task; done' || return 1
    in_task bash -c "get $net.100" || return 1
    # What nobody has opened stays closed.
    get "$net.11:9999" && ! at outside bash -c "get $net.11:9999"
}
echo "# firewalld closes the published port until it is opened"
if at outside bash -c "get $net.11:8080"; then false; fi
firewall-cmd --permanent --add-port 8080/tcp
firewall-cmd --reload
echo "# everything works"
[ "$net" != 192.0.2 ] || ip link show swarm_wg
until_ok works
echo "# also after a reload"
firewall-cmd --reload
until_ok works
echo "# and after a restart"
systemctl restart firewalld
until_ok works
echo "all held"
