# shellcheck shell=bash
# What the scripts of InterfaceTests share. Their arguments are SWARM LAB BUSYBOX-TAR REPOSITORY.
# shellcheck source=../../StackBackups/common.sh
. "$(dirname "$0")/../../StackBackups/common.sh"
dnsmasq=$4/artifacts/unpacked/dnsmasq

outside() { "$binary" lab exec --name "$lab" outside -- "$@"; }
laptop() { nsenter --target "$(cat "$work/laptop.pid")" --net "$@"; }
eth0_of() { inside "shop_$1" 'ip -o -4 address show dev eth0' | awk '{ print $4 }'; }
route_of() { inside "shop_$1" 'ip route' | sed -nE 's/^default .*dev (\w+).*/\1/p'; }
laptop_gets() { [ "$(laptop busybox timeout 2 busybox wget -Y off -qO- "$2" 2>&1)" = "$1" ]; }
resolves() { inside "$1" "timeout 2 nslookup -type=a host$RANDOM.intranet.example" 2>&1 | grep -q 192.0.2.7; }

import_servers() {
    local file
    mkdir "$work/image"
    for file in /usr/bin/wg /usr/bin/wireguard-go /usr/sbin/nft "$dnsmasq/usr/sbin/dnsmasq"; do
        install -D "$file" "$work/image/usr/bin/${file##*/}"
        "$dnsmasq/run" ldd "$file" | grep -o '/[^ ]*' | while read -r library; do
            install -D "$library" "$work/image${library#"$dnsmasq"}"
        done
    done
    cp "$busybox" "$work/image.tar"
    tar -rf "$work/image.tar" -C "$work/image" .
    swarm image import "$work/image.tar" localhost/servers
    swarm update --allow-privileged
}

# The VPN server has the usual rule of WireGuard's guides.
write_project() {
    (umask 077 && wg genkey >server.key && wg genkey >"$work/laptop.key")
    cat >vpn.sh <<END
mkdir -p /var/run
wireguard-go wg0
wg set wg0 listen-port 51820 private-key /server.key peer $(wg pubkey <"$work/laptop.key") allowed-ips 10.9.0.2/32
ip address add 10.9.0.1/24 dev wg0
ip link set wg0 up
nft 'add table nat; add chain nat out { type nat hook postrouting priority 100; }; add rule nat out oifname eth0 masquerade'
exec sleep 1d
END
    cat >compose.yaml <<'END'
x-server: &server {image: localhost/servers, stop_signal: SIGKILL}
services:
  vpn:
    <<: *server
    command: sh -e /vpn.sh
    cap_add: [NET_ADMIN]
    devices: [/dev/net/tun]
    sysctls: {net.ipv4.ip_forward: 1}
    ports: ["51820:51820/udp"]
    volumes: ["./server.key:/server.key:ro", "./vpn.sh:/vpn.sh:ro"]
  resolver:
    <<: *server
    command: dnsmasq --user=root --group=root --no-daemon --no-resolv --address=/intranet.example/192.0.2.7
    networks: {default: {ipv4_address: 172.28.0.53}}
  web:
    <<: *server
    command: sh -c 'echo near >/tmp/index.html; exec httpd -f -h /tmp'
    ports: ["8080:80"]
    dns: [172.28.0.53]
networks:
  default: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
END
}

# A client with no other route than its tunnel, and a site beyond the swarm. The site ends with the lab.
# The client's namespace is not one of the lab's, so the process that holds it ends with this script.
start_laptop() {
    echo far >"$work/index.html"
    (outside unshare --net sh -c "echo \$\$ >$work/laptop.pid; exec tail --pid=$$ -f /dev/null") >"$work/laptop.log" 2>&1 &
    await test -s "$work/laptop.pid"
    outside unshare --mount sh -ec "mount -t tmpfs run /run; wireguard-go wg0 >$work/wg.log 2>&1
        wg set wg0 private-key $work/laptop.key peer $(wg pubkey <server.key) endpoint 10.77.0.11:51820 allowed-ips 0.0.0.0/0
        ip link set wg0 netns $(cat "$work/laptop.pid")
        busybox httpd -p 10.77.0.1:8099 -h $work"
    laptop sh -ec 'ip address add 10.9.0.2/24 dev wg0; ip link set wg0 up; ip route add default dev wg0'
}
