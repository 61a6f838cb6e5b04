# shellcheck shell=bash
# What the scripts of SidecarTests share. Their arguments are SWARM LAB BUSYBOX-TAR REPOSITORY.
# shellcheck source=../StackBackups/common.sh
. "$(dirname "$0")/../StackBackups/common.sh"
repository=$4 target=198.51.100.7

outside() { "$binary" lab exec --name "$lab" outside -- "$@"; }
nodes_of() { swarm service ps --filter desired-state=running --format '{{.Node}}' "$@" | sort -u | xargs; }
task_of() { swarm service ps -q --filter desired-state=running "$1"; }
fetches() { [ "$(swarm exec "${1:-app}" timeout 2 wget -qO- "http://secret$RANDOM.example.com/" 2>&1)" = far ]; }
is_replaced() { [ "$(task_of shop_app)" != "$1" ] && fetches app; }
leaks() { grep -E "> $target|secret" "$work/capture" || true; }

# A WireGuard server, with a name server and a site behind it, and a capture of all that comes past the tunnel. They end with the lab.
start_provider() {
    (umask 077 && wg genkey >"$work/server.key" && wg genkey >client.key)
    echo far >"$work/index.html"
    outside unshare --mount sh -ec "mount -t tmpfs run /run; wireguard-go wg0 >$work/wg.log 2>&1
        wg set wg0 listen-port 51820 private-key $work/server.key peer $(wg pubkey <client.key) allowed-ips 10.9.0.2/32
        ip address add 10.9.0.1/24 dev wg0; ip link set wg0 up
        ip address add 198.51.100.1 dev lo; ip address add $target dev lo
        busybox httpd -p $target:80 -h $work"
    (outside "$repository/artifacts/unpacked/pebble/run" pebble-challtestsrv -dns01 10.77.0.1:53 -defaultIPv4 $target -defaultIPv6 '' \
        -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055) >"$work/dns.log" 2>&1 &
    (outside tcpdump -ln --immediate-mode -i any "(dst host $target or udp dst port 53) and not src host 10.9.0.2") \
        >"$work/capture" 2>"$work/tcpdump.log" &
    await grep -q listening "$work/tcpdump.log"
}

# The client is slow to connect, has no health check and no firewall, and restores the direct route when it stops, as wg-quick does.
import_client() {
    local file
    for file in /usr/bin/wg /usr/bin/wireguard-go $(ldd /usr/bin/wg | grep -o '/[^ ]*'); do install -D "$file" "$work/vpn$file"; done
    install -D /dev/stdin "$work/vpn/bin/vpn" <<END
#!/bin/sh -e
sleep 1
while [ -e /state/broken ]; do sleep 0.2; done
gateway=\$(ip route | sed -n 's/^default via \(.*\) dev eth0.*/\1/p')
mkdir -p /var/run
wireguard-go wg0
wg set wg0 private-key /key peer $(wg pubkey <"$work/server.key") endpoint 198.51.100.1:51820 allowed-ips 0.0.0.0/0
ip address add 10.9.0.2/24 dev wg0
ip link set wg0 up
ip route add 198.51.100.1 via \$gateway
ip route add 10.77.0.8/29 via \$gateway
ip route replace default dev wg0
trap 'ip route replace default via \$gateway; sleep 1; exit' TERM
sleep 1d &
wait
END
    install -D /dev/stdin "$work/vpn/bin/app" <<END
#!/bin/sh
trap 'sleep 0.5; exit' TERM
echo near >/tmp/index.html
httpd -h /tmp
ping -qi 0.02 $target &
while sleep 0.2; do timeout 1 nslookup secret\$RANDOM.example.com; done >/tmp/log 2>&1 &
wait
END
    cp "$busybox" "$work/vpn.tar"
    tar -rf "$work/vpn.tar" -C "$work/vpn" .
    swarm image import "$work/vpn.tar" localhost/vpn
    swarm update --allow-privileged
}

write_project() {
    cat >compose.yaml <<'END'
services:
  vpn:
    image: localhost/vpn
    container_name: vpn
    command: vpn
    cap_add: [NET_ADMIN]
    devices: [/dev/net/tun]
    environment: {VERSION: "${VERSION:-1}"}
    ports: ["8080:80"]
    volumes: ["./client.key:/key:ro", "state:/state"]
  app:
    image: localhost/vpn
    container_name: app
    command: app
    restart: "no"
    network_mode: service:vpn
    volumes: ["data:/data"]
  db:
    image: localhost/busybox
    command: [httpd, -f, -h, /etc]
    stop_signal: SIGKILL
volumes: {state: {}, data: {}}
END
}
