#!/usr/bin/env bash
# Short connections to a published port, with this build and with the latest release.
#   ports.sh SWARM RELEASE [sustained] [collisions] [firewall] [haproxy] [seconds=300] [rate=2700] [fill=170000] [count=200000]
set -eu -o pipefail
cd "$(dirname "$0")/.."
declare -A program=([ours]=$(realpath "$1") [release]=$(realpath "$2"))
seconds=300 rate=2700 fill=170000 count=200000 rows=() labs=${SWARMNET_LABS:-/var/lib/swarmnet-labs}
for word in "${@:3}"; do
    if [[ $word =~ ^(seconds|rate|fill|count)=[0-9]+$ ]]; then declare "${word?}"
    elif [[ $word =~ ^(sustained|collisions|firewall|haproxy)$ ]]; then rows+=("$word")
    else sed -n '3s/^# */usage: /p' perf/ports.sh >&2; exit 2; fi
done
[ ${#rows[@]} != 0 ] || rows=(sustained collisions firewall haproxy)
work=$(mktemp -d)

# These functions act on the lab of $side.
lab() { "${program[$side]}" lab "$1" --name "$side$$" "${@:2}"; }
on() { "${program[$side]}" -H "unix://$labs/$side$$/node$1/run/swarm.sock" "${@:2}"; }
outside() { nsenter --net="$labs/$side$$/switch.netns" "$@"; }
pid() { lab status --format json | jq -r ".[$1 - 1].Pid"; }
finish() {
    for side in ours release; do lab down >/dev/null 2>&1 || true; done
    rm -rf "$work"
}
trap finish EXIT

start_swarm() { # start_swarm IMAGE-ARCHIVE SERVICE-ARGUMENT...
    lab up --nodes 3
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do on $n join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377; done
    outside ip route add local 10.99.0.0/16 dev lo
    for n in 1 2 3; do
        lab exec node$n -- ip route add 10.99.0.0/16 via 10.77.0.1
        on $n import "$1" localhost/site
    done
    on 1 service create -q --no-resolve-image --name site -p 8080:80 "${@:2}"
} >/dev/null

# The task on node2 lends its network to the server.
start_one_task() { start_swarm "$work/busybox.tar" --constraint node.hostname==node2 --stop-signal KILL "$@" localhost/site sleep 1d; }
connect() {
    outside dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll connections "title=$row, $side" "$@" \
        "host=/proc/$(pid 1)/ns/net" "server=/proc/$(pid 2)/root/proc/$(on 2 inspect -f '{{.State.Pid}}' "$(on 2 ps -q)")/ns/net"
    lab down >/dev/null
}

sustained() {
    for side in ours release; do
        start_one_task
        connect entries=10.77.0.11:8080 clients=60000 "fill=$fill" "rate=$rate" count=$((rate * seconds))
    done
}

collisions() {
    for side in ours release; do
        start_one_task -p 8080:80/udp
        connect entries=10.77.0.11:8080,10.77.0.12:8080,10.77.0.13:8080 clients=1 fill=0 rate=1000000 "count=$count"
    done
}

# The entry node's input rules drop by default and allow the port. The release passes by them.
firewall() {
    for side in ours release ours release; do
        start_one_task
        lab exec node1 -- nft 'table inet wall { chain input { type filter hook input priority 0; policy drop
            ct state established,related accept; iif lo accept; ip saddr 10.77.0.0/24 accept; tcp dport 8080 accept; }; }'
        sleep 1
        connect entries=10.77.0.11:8080 clients=60000 fill=0 rate=1000000 count=$((count / 4))
    done
}

# haproxy repeats nothing, and has only 4,000 source ports for the three nodes. The load lasts for the whole update.
haproxy() {
    local side=ours load updated=0
    cat >"$work/nginx.conf" <<'END'
daemon off; user root; pid /nginx.pid; events {}
http { access_log off; server { listen 80 backlog=4096; return 200 "hello\n"; } }
END
    scripts/debian-rootfs.sh "$work/nginx.tar" nginx nginx-common >&2
    mkdir -p "$work/var/lib/nginx"
    tar -rf "$work/nginx.tar" -C "$work" nginx.conf var/lib/nginx
    start_swarm "$work/nginx.tar" -p 8080:80/udp --replicas 3 --update-order start-first --update-delay 5s \
        --health-tcp 80 --stop-signal QUIT localhost/site /usr/sbin/nginx -e stderr -c /nginx.conf
    cat >"$work/haproxy.conf" <<'END'
listen site
    bind 127.0.0.1:8000
    mode http
    option http-server-close
    retries 0
    timeout connect 5s
    timeout client 5s
    timeout server 5s
    server node1 10.77.0.11:8080
    server node2 10.77.0.12:8080
    server node3 10.77.0.13:8080
END
    outside sysctl -qw net.ipv4.ip_local_port_range='40000 43999' net.ipv4.tcp_tw_reuse=1
    outside haproxy -D -f "$work/haproxy.conf"
    nsenter --net="$labs/$side$$/switch.netns" wrk -t 1 -c 32 -d 10m --latency http://127.0.0.1:8000/ >"$work/wrk" &
    load=$!
    on 1 service update -q --force --no-resolve-image site >/dev/null || updated=$?
    kill -INT $load
    wait $load
    printf '\n%s\n' "$(cat "$work/wrk")"
    lab down >/dev/null
    [ $updated = 0 ] && ! grep -qE 'Socket errors|Non-2xx' "$work/wrk"
}

scripts/busybox-rootfs.sh "$work/busybox.tar" >&2
echo "machine: $(nproc) processors, $(uname -r); a table has $(sysctl -n net.netfilter.nf_conntrack_max) entries"
printf '\n| case | answered | seconds | a second | failed | took a second | entries for each a second, at the end | at the peak |\n'
echo '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |'
for row in "${rows[@]}"; do "$row"; done
