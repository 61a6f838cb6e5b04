#!/usr/bin/env bash
# Benchmarks. Without an argument: lists them.
set -u
cd "$(dirname "$0")/.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
latest_release=6c1d81f0

list() {
    echo "usage: perf/run.sh NAME"
    echo "  sweep           [GROUP...] everyday operations on our swarm of three hosts and on Docker's, driven by the same code: one table"
    echo "  footprint       the same two: memory idle, in use and after it, size, start of the command line"
    echo "  lossless        the same two: requests that fail through an update, a scale-down, a drain and a host that is shut down"
    echo "  availability    [WORD...] a Compose project's seconds without an answer, beside Compose: update, crash, drain, power; rounds=N"
    echo "  up              [ROUNDS] project up --wait on three hosts, beside Compose on one: a first, an unchanged and a changed deployment"
    echo "  tasks           [ROUNDS] a task's start and a replacement's time out of service, beside $latest_release"
    echo "  deploy          [MEGABYTES] [ROUNDS] a change in an image's last layer until three hosts serve it: deploy --build against Docker with a registry"
    echo "  copies          [WORD...] standby copies and drains at the size of real data: one table; words choose rows (file, files, btrfs, drain)"
    echo "                  and set sizes (megabytes=1024 files=200000 database=5000 drain=2000 copies=20); rsync=PATH gives the target another rsync"
    echo "  backup          [MEGABYTES] stack backup against tar over nc, its memory, and what a second one adds to restic"
    echo "  dataplane       [WORD...] programming and forwarding against the tools and engines in use today: one table; words choose measurements"
    echo "  paths           [guest] processor time of the shipped daemon's overlay and mesh, against the hosts' own network, a routed veth pair, plain VXLAN and Docker's; in the guest also Docker's VIP, mesh and encryption"
    echo "  ports           [WORD...] short connections to a published port, beside $latest_release; words: sustained, collisions, firewall, haproxy"
    echo "  wireguard       [guest|idle] task to task over WireGuard against a plain WireGuard link; in the guest with the kernel's; or idle hosts with 1,000 peers against Docker's"
    echo "  bench           swarm bench on a lab of two hosts: the same paths as rates of separate threads"
    echo "  calibration     [ROUNDS] the figures of swarm bench beside those of iperf3 and sockperf"
    echo "  links           the throughput of swarm bench beside that of iperf3, on shaped and delayed links"
    echo "  growth          [WORD...] how costs grow from 10 to 100,000; words choose (services, tasks, peers, entries); rewrites its tables in perf/README.md and their pictures"
    echo "  observe         what scraping and the traffic map cost a lab of two hosts: requests per second, processor time"
    echo "  page            the page of swarm ui in Chromium, on 100 simulated nodes with 5,000 tasks: time until it is shown, processor time while it is watched"
    echo "  raft            [WORD...] three nodes each of ours and of etcd behind the same gRPC call: one table"
    echo "                  words: core, writes, alone, latency, failover, partition, dictionary, dotnext, join, state, release; trials=N"
    echo "  dns             [WORD...] our DNS servers beside Debian's and a stock engine's, asked by dnsperf; words choose measurements (zone, slow, lossy, burst) and peers"
    echo "  gossip          pools of 50 and 100 processes, ours beside serf agent: one table"
    echo "  failover        [TRIALS] the leader's host is lost: how long requests fail, and when its tasks run elsewhere"
    echo "  partition       [SECONDS] two of five nodes lose each other: how long requests fail; then wrong drains under loss"
    echo "  floating        [TRIALS] a floating address's holder loses power or is shut down: how long it is unreachable, beside keepalived"
    echo "  scale           [nodes=N] [tasks=N] [managers=3] [docker] the shipped daemon, or dockerd, as the manager of hollow workers: processor time and memory per step"
    echo "  nodes           [WORD...] real nodes with containers, beside $latest_release; words: change, swarm, idle"
    echo "  gossip-sim      [members=N] [loss=SHARE] [latency=MILLISECONDS] [seed=N] a simulated pool: updates, deaths, bytes, false accusations"
    echo "  gossip-sim tables   the shared tables of a simulated pool with up to 150,000 endpoints: idle bytes, and the time to join (needs 6 GB)"
    echo "  allocations     [--accept] bytes allocated per operation of all code benchmarks, against perf/allocations.txt: fails when one is more"
    echo "  smoke           [--no-build] starts all of them for a moment each, to see that they still run; prints no figures"
    for project in perf/SwarmNet.*.Benchmarks; do
        name=$(basename "$project" .Benchmarks)
        word=$(tr '[:upper:]' '[:lower:]' <<<"${name#SwarmNet.}")
        case $word in dns | gossip | raft) word+=-code ;; esac # the plain word is a table's
        printf '  %-15s code benchmarks of %s (time and bytes allocated per operation)\n' "$word" "$name"
    done
}

lab=perf built=${SWARMNET_PERF_BUILT:-} smoke='' groups=()
build() { [ -n "$built" ] || dotnet build "$1" -c Release -v q -nologo >&2 || exit 1; }
packages() { [ -n "$smoke" ] || scripts/install-packages.sh "$@" || exit 1; }

# Makes Debian's Docker 28 the peer, and names its programs.
use_recent_docker() {
    local engine=$PWD/artifacts/unpacked/docker client=$PWD/artifacts/unpacked/docker-cli
    tests/tools/unpack-recent-docker.sh >&2 || exit 1
    [ -x "$client/usr/bin/docker" ] || tests/tools/unpack-debian.sh unstable "$client" docker-cli >&2 || exit 1
    export REFSWARM_DOCKERD=$engine/dockerd PATH=$client/usr/bin:$engine/usr/sbin:$engine/usr/bin:$PATH
}

# Gives Docker's client the plugin with which it builds by default.
use_buildx() {
    export DOCKER_CONFIG=$PWD/artifacts/unpacked/docker-config
    mkdir -p "$DOCKER_CONFIG" && ln -sfn ../docker/usr/libexec/docker/cli-plugins "$DOCKER_CONFIG/cli-plugins" || exit 1
}

control_plane() { # control_plane sweep|footprint|all|lossless|idle [wireguard]
    packages crun buildah busybox-static docker.io docker-registry iproute2 curl procps jq socat openssl time
    command -v docker >/dev/null || { echo "$1 needs the stock docker CLI" >&2; exit 1; }
    [ -n "$smoke" ] || use_recent_docker
    [ -n "$smoke" ] || use_buildx
    build perf/SwarmNet.Perf.ControlPlane
    swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    stock=$PWD/tests/tools/reference-swarm.sh image=/tmp/swarmnet-$lab-rootfs.tar
    export REFSWARM_NAME=$lab REFSWARM_DIR=/tmp/swarmnet-$lab-stock REFSWARM_NET=10.78.0 REFSWARM_IMG=/tmp/swarmnet-$lab-busybox.tar
    clean() { "$swarm" lab down --name "$lab" >/dev/null 2>&1; "$stock" down >/dev/null 2>&1; rm -f "$REFSWARM_IMG" "$image"; }
    clean
    trap clean EXIT
    {
        "$swarm" lab up --nodes 3 --name "$lab" || exit 1
        on() { "$swarm" lab exec --name "$lab" "$@"; }
        on node1 -- swarm init --advertise-addr 10.77.0.11 ${2:+--wireguard}
        token=$(on node1 -- swarm join-token -q worker)
        scripts/busybox-rootfs.sh "$image"
        for n in 2 3; do on node$n -- swarm join --token "$token" 10.77.0.11:2377 || exit 1; done
        for n in 1 2 3; do on node$n -- swarm image import "$image" busybox:latest || exit 1; done
        "$stock" up 3 && "$stock" swarm 1 || exit 1
        hosts=$("$swarm" lab status --name "$lab" --format json) || exit 1
        our_pids=$(jq -r 'map(.Pid) | join(",")' <<<"$hosts") our_socket=$(jq -r '.[0].Socket' <<<"$hosts")
        [ -z "${2:-}" ] || add_wireguard_peers "$([ -n "$smoke" ] && echo 3 || echo 1000)"
        stock_pids=$(for n in 1 2 3; do "$stock" pid $n; done | paste -sd,)
    } >&2
    echo "machine: $(nproc) processors, $(uname -r); stock engine $(docker -H "unix://$("$stock" sock 1)" version -f '{{.Server.Version}}')"
    echo
    if [ "$1" = lossless ]; then
        perf/lossless.sh "$our_socket" "'$swarm' daemon --shutdown --exec-root '$(dirname "$(jq -r '.[2].Socket' <<<"$hosts")")'" "$("$stock" sock 1)" "'$stock' stop 3"
        return
    fi

    dotnet perf/SwarmNet.Perf.ControlPlane/bin/Release/net11.0/SwarmNet.Perf.ControlPlane.dll \
        "$1" SwarmNet "$our_socket" "$our_pids" \
        "'$swarm' lab stop --name $lab --power-off node3" "'$swarm' -H unix://$our_socket" "$swarm" \
        "Docker" "$("$stock" sock 1)" "$stock_pids" "'$stock' crash 3" "docker -H unix://$("$stock" sock 1)" \
        "$(for program in docker dockerd docker-proxy containerd containerd-shim-runc-v2; do readlink -f "$(command -v $program || echo /usr/sbin/$program)"; done | paste -sd,)" \
        "${groups[@]}"
}

# In the lab of control_plane. Hollow workers report a key and vanish, and the real hosts keep them as peers.
add_wireguard_peers() {
    local n
    packages wireguard-go wireguard-tools
    build perf/SwarmNet.Perf.Scale
    nsenter --net="${our_socket%/node1/*}/switch.netns" unshare --mount --propagation private sh -c 'mount -t tmpfs tmpfs /dev/shm && exec "$@"' sh \
        dotnet perf/SwarmNet.Perf.Scale/bin/Release/net11.0/SwarmNet.Perf.Scale.dll wireguard-peers /dev/shm 10.77.0.11:2377 "$token" "$1" || exit 1
    for n in $(seq 120); do
        [ "$(on node1 -- swarm node ls --format '{{.Status}}' | grep -c Down)" -lt "$1" ] || break
        sleep 1
    done
    for n in 1 2 3; do
        [ "$(on node$n -- wg show swarm_wg peers | wc -l)" = $(($1 + 2)) ] || { echo "node$n lacks some of its WireGuard peers" >&2; exit 1; }
    done
    # The first peers were probed while the mesh was small, and WireGuard repeats an unanswered handshake for 90 s.
    [ -n "$smoke" ] || sleep 150
}

deploy() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages crun buildah busybox-static docker.io docker-registry iproute2 curl procps jq
    [ -n "$smoke" ] || use_recent_docker
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    perf/deploy.sh "$swarm" "$@"
}

beside_compose() { # beside_compose SCRIPT [ARGUMENT...]
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm} compose=$PWD/artifacts/compose
    packages crun busybox-static docker.io iproute2 curl rsync
    use_recent_docker
    [ -x "$compose/bin/docker-compose" ] || micromamba create -y -q -p "$compose" -c conda-forge docker-compose >&2 ||
        { echo "$1 takes Docker Compose from conda-forge, which needs micromamba" >&2; exit 1; }
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    "perf/$1.sh" "$swarm" "$compose/bin/docker-compose" "${@:2}"
}

of_volumes() { # of_volumes SCRIPT [ARGUMENT...]
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages crun busybox-static btrfs-progs iproute2 rsync jq
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    "perf/$1.sh" "$swarm" "${@:2}"
}

ports() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages crun busybox-static iproute2 util-linux procps jq haproxy wrk
    build perf/SwarmNet.Perf.DataPlane
    tests/tools/build-release.sh $latest_release >&2 || exit 1
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    perf/ports.sh "$swarm" artifacts/releases/$latest_release/swarm "$@"
}

tasks() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages crun busybox-static iproute2 util-linux jq
    tests/tools/build-release.sh $latest_release >&2 || exit 1
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    perf/tasks.sh "$swarm" artifacts/releases/$latest_release/swarm "$@"
}

nodes() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm} release=artifacts/releases/$latest_release/swarm
    packages crun busybox-static iproute2 util-linux procps nftables jq
    build perf/SwarmNet.Perf.Scale
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    if [ -n "$smoke" ]; then release=$swarm; else tests/tools/build-release.sh $latest_release >&2 || exit 1; fi
    perf/nodes.sh "$swarm" "$release" "$@"
}

partition() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages crun busybox-static iproute2 util-linux nftables
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    perf/partition.sh "$swarm" "$@"
}

dataplane() {
    packages iproute2 nftables util-linux procps curl iperf3 wrk nginx-light
    case " ${*:-stock} " in *" stock "* | *" forwarding "*) packages busybox-static docker.io && use_recent_docker ;; esac
    case " ${*:-ipvs} " in *" ipvs "* | *" vips "* | *" programming "*) packages ipvsadm qemu-system-x86 kmod busybox-static ;; esac
    export STOCK_SWARM=$PWD/tests/tools/reference-swarm.sh REFSWARM_NAME=$lab-dp REFSWARM_DIR=/tmp/swarmnet-$lab-dp REFSWARM_NET=10.79.0 REFSWARM_IMG=/tmp/swarmnet-$lab-busybox.tar
    build perf/SwarmNet.Perf.DataPlane
    echo "machine: $(nproc) processors, $(uname -r); $(ip -V | cut -d' ' -f3 | tr -d ,), $(nft -v | cut -d' ' -f1,2)"
    echo
    dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll "$@"
}

growth() {
    local root=$PWD
    build perf/SwarmNet.Perf.Growth
    if [ -n "$smoke" ]; then # its figures mean nothing: they go into a copy
        root=$TMPDIR/growth
        mkdir -p "$root/perf" "$root/docs/images" && cp perf/README.md "$root/perf" || exit 1
    fi
    # Whatever ends it, its namespaces end with it.
    unshare --net --mount --propagation private sh -c 'mount -t tmpfs tmpfs /run && ip link set lo up && exec "$@"' sh \
        dotnet perf/SwarmNet.Perf.Growth/bin/Release/net11.0/SwarmNet.Perf.Growth.dll "$root" "$@"
}

prepare_lab() { # prepare_lab SUFFIX: the native file, and functions for a lab that ends with this shell
    swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm} lab=$lab-$1 image=/tmp/swarmnet-$lab-rootfs.tar
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    clean() { "$swarm" lab down --name "$lab" >/dev/null 2>&1; rm -f "$image"; }
    hosts() { "$swarm" lab "$1" --name "$lab" "${@:2}" || exit 1; }
    host() { hosts status --format json | jq -r ".[$1 - 1].$2"; } # host NUMBER FIELD
    on() { "$swarm" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}" || exit 1; }
    task() { echo "/proc/$(host "$1" Pid)/root/proc/$(on "$1" inspect -f '{{.State.Pid}}' "$(on "$1" ps -qf "name=^${2:-.}")")/ns/net"; } # task HOST [NAME]
    address() { on "$1" inspect -f "{{.NetworkSettings.Networks.$3.IPAddress}}" "$(on "$1" ps -qf "name=^$2")"; } # address HOST TASK NETWORK
    clean
    trap clean EXIT
}

paths() { # paths host|guest|bench
    local n name arguments=() networks=(--network net)
    packages crun busybox-static docker.io iproute2 util-linux procps curl jq nftables
    [ "$1" = bench ] || use_recent_docker
    [ "$1" = bench ] || build perf/SwarmNet.Perf.DataPlane
    prepare_lab p
    {
        hosts up --nodes "$([ "$1" = host ] && echo 8 || echo 2)"
        folder=$(host 1 Socket) folder=${folder%/node1/*}
        on 1 init --advertise-addr 10.77.0.11
        on 2 join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377
    } >&2
    echo "machine: $(nproc) processors, $(uname -r); fast path $(on 1 info -f '{{.Swarm.FastPath}}')"
    echo
    if [ "$1" = bench ]; then
        on 1 bench --rounds 3 --duration 1s
        return
    fi

    {
        scripts/busybox-rootfs.sh "$image"
        for n in 1 2; do on $n image import "$image" busybox:latest; done
        network=$(on 1 network create -d overlay net)
        [ "$1" = host ] || { on 1 network create -d overlay --opt encrypted secret; networks+=(--network secret); }
        for name in client neighbour; do
            on 1 service create -qd --no-resolve-image "${networks[@]}" --name $name --constraint node.hostname==node1 busybox sleep 1d
        done
        on 1 service create -q --no-resolve-image "${networks[@]}" --name server --constraint node.hostname==node2 -p 8080:8080 busybox sleep 1d
        on 1 service create -q --no-resolve-image --network net --name backend --constraint node.hostname==node2 busybox sleep 1d
    } >&2
    if [ "$1" = host ]; then
        on 1 service create -q --no-resolve-image --network net --name proxy --constraint node.hostname==node2 -p 443:443 -p 443:443/udp \
            busybox sleep 1d >&2
        arguments+=("proxy=$(task 2 proxy)" "proxy-address=$(address 2 proxy net)")
        # A rule that asks for a connection's state turns tracking on, even in a chain that no packet reaches.
        for n in 5 6; do hosts exec node$n -- nft 'table ip tracking { chain unused { ct state new; }; }'; done
        for n in 1 2 3 4 5 6; do arguments+=("host$n=/proc/$(host $n Pid)/ns/net"); done
        add_container routed-client 3 4 routed
        add_container routed-server 4 3 routed
        add_container vxlan-client 7 8 vxlan
        add_container vxlan-server 8 7 vxlan
    else
        arguments+=("encrypted-address=$(address 2 server secret)")
    fi
    if [ -z "$smoke" ]; then
        export STOCK_SWARM=$PWD/tests/tools/reference-swarm.sh REFSWARM_NAME=$lab REFSWARM_DIR=${TMPDIR:-/tmp}/swarmnet-$lab REFSWARM_NET=10.79.0
        export REFSWARM_IMG=$REFSWARM_DIR/busybox.tar
    fi
    vip=$(on 1 service inspect server | jq -r --arg id "$network" '.[0].Endpoint.VirtualIPs[] | select(.NetworkID == $id).Addr')
    taskset -c 0 dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll paths "$1" "${arguments[@]}" \
        "switch=$folder/switch.netns" "client=$(task 1 client)" "neighbour=$(task 1 neighbour)" "server=$(task 2 server)" \
        "backend=$(task 2 backend)" "backend-address=$(address 2 backend net)" \
        "neighbour-address=$(address 1 neighbour net)" "server-address=$(address 2 server net)" "vip=${vip%/*}"
    [ "$1" != host ] || policy_paths
}

# In the lab of paths: a container 10.90.HOST.2 in the design of Calico (routed) or of flannel (vxlan), without their rules.
# A bridge may add netfilter hooks to its host, so VXLAN must not share the hosts of the baseline.
add_container() { # add_container NAME HOST OTHER_HOST routed|vxlan
    local own=10.90.$2 other=10.90.$3 mtu=1500 path
    if [ "$4" = routed ]; then
        path="ip address add $own.1/24 dev peer; ip route add $other.0/24 via 10.77.0.1$3"
    else
        mtu=1450 path="
            ip link add containers up type bridge; ip address add $own.1/24 dev containers; ip link set peer master containers
            sysctl -eqw net.bridge.bridge-nf-call-iptables=0
            ip link add tunnel up type vxlan id 1 dstport 4789 local 10.77.0.1$2 remote 10.77.0.1$3
            ip address add 10.90.0.$2/24 dev tunnel; ip route add $other.0/24 via 10.90.0.$3"
    fi
    hosts exec "node$2" -- sh -ec "
        sysctl -qw net.ipv4.ip_forward=1; ip netns add $1
        ip link add peer mtu $mtu up type veth peer name eth0 mtu $mtu netns $1
        ip -n $1 link set eth0 up; ip -n $1 address add $own.2/24 dev eth0; ip -n $1 route add default via $own.1
        $path"
    arguments+=("$1=/proc/$(host "$2" Pid)/root/run/netns/$1" "$1-address=$own.2")
}

# In the lab of paths. Its server is published and so tracks connections, which makes it no fair comparison.
policy_paths() {
    local n rules
    serve() { on 1 service create -q --no-resolve-image --name "$1" --network "$2" --constraint "node.hostname==node$3" "${@:4}" busybox sleep 1d; }
    {
        on 1 network create -d overlay guarded
        serve plain net 2 -d
        serve caller guarded 1 -d
        serve near guarded 1 -d --accept-from "$(seq -s, -f 'other%g' 4),7000-7999/tcp=caller"
        serve far guarded 2 --accept-from "$(seq -s, -f 'other%g' 4),7000-7999/tcp=caller"
    } >&2
    for rules in 10 10,000; do
        if [ $rules != 10 ]; then
            for n in $(seq "$([ -n "$smoke" ] && echo 1 || echo 40)"); do
                serve "unused$n" guarded 1 -d --replicas 0 --accept-from "$(seq -s, -f "%g/tcp=other$n" 250)" >/dev/null
            done
        fi
        taskset -c 0 dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll paths policy rules=$rules \
            "client=$(task 1 client)" "neighbour=$(task 1 neighbour)" "server=$(task 2 plain)" \
            "guarded-client=$(task 1 caller)" "guarded-neighbour=$(task 1 near)" "guarded-server=$(task 2 far)" \
            "neighbour-address=$(address 1 neighbour net)" "server-address=$(address 2 plain net)" \
            "guarded-neighbour-address=$(address 1 near guarded)" "guarded-server-address=$(address 2 far guarded)"
    done
}

# Hosts, their tunnels and the load share one processor.
wireguard() {
    local n key keys=()
    packages crun busybox-static iproute2 util-linux jq wireguard-go wireguard-tools
    build perf/SwarmNet.Perf.DataPlane
    prepare_lab w
    {
        taskset -pc 0 $BASHPID
        hosts up --nodes 2
        folder=$(host 1 Socket) folder=${folder%/node1/*}
        on 1 init --wireguard --advertise-addr 10.77.0.11
        on 2 join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377
        scripts/busybox-rootfs.sh "$image"
        for n in 1 2; do on $n image import "$image" busybox:latest && keys+=("$(wg genkey)"); done
        on 1 network create -d overlay net
        on 1 service create -qd --no-resolve-image --network net --name client --constraint node.hostname==node1 busybox sleep 1d
        on 1 service create -q --no-resolve-image --network net --name server --constraint node.hostname==node2 busybox sleep 1d
        for n in 1 2; do
            key=$(wg pubkey <<<"${keys[2 - n]}")
            hosts exec node$n -- sh -ec "ip link add plain type wireguard 2>/dev/null || wireguard-go plain >/dev/null 2>&1
                echo ${keys[n - 1]} >/run/plain.key
                wg set plain listen-port 51820 private-key /run/plain.key peer $key endpoint 10.77.0.1$((3 - n)):51820 allowed-ips 192.0.2.0/24
                ip address add 192.0.2.$n/24 dev plain
                ip link set plain up"
        done
    } >&2
    echo "machine: $(uname -r); $(hosts exec node1 -- ip -j -d link show swarm_wg | jq -r '.[0].linkinfo.info_kind | sub("tun"; "wireguard-go")')"
    echo
    dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll paths wireguard \
        "host1=/proc/$(host 1 Pid)/ns/net" "host2=/proc/$(host 2 Pid)/ns/net" plain-address=192.0.2.2 \
        "client=$(task 1 client)" "server=$(task 2 server)" "server-address=$(address 2 server net)"
}

# The guest's kernel has IPVS, IPsec and WireGuard. Engines need a local file system there, so the swarms live in memory.
in_guest() { # in_guest ARGUMENT...
    packages crun busybox-static docker.io iproute2 util-linux procps curl jq nftables qemu-system-x86 kmod wireguard-go wireguard-tools
    [ "$1" != paths ] || (use_recent_docker) || exit 1 # the guest cannot download it
    build perf/SwarmNet.Perf.DataPlane
    [ -n "${SWARMNET_BINARY:-}" ] || scripts/publish.sh || exit 1
    SWARMNET_BINARY=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm} SWARMNET_PERF_BUILT=1 SWARMNET_LABS=/run/perf/labs \
        tests/tools/vm-run.sh --newer-kernel --mem 3G --timeout 3600 -- \
        sh -c 'mkdir /run/perf && mount -t tmpfs tmpfs /run/perf && TMPDIR=/run/perf exec perf/run.sh "$@"' sh "$@"
}

calibration() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages iperf3 sockperf iproute2 util-linux jq
    [ -n "${SWARMNET_BINARY:-}" ] || scripts/publish.sh || exit 1
    echo "machine: $(nproc) processors, $(uname -r); $(iperf3 --version | head -1), $(sockperf --version | head -1)"
    echo
    unshare --net perf/calibration.sh "$swarm" "${1:-15}"
}

links() {
    packages gcc libc6-dev iperf3 iproute2 util-linux jq
    [ -n "${SWARMNET_BINARY:-}" ] || scripts/publish.sh || exit 1
    perf/links.sh "${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}"
}

failover() {
    packages crun busybox-static iproute2 util-linux curl jq
    prepare_lab f
    hosts up --nodes 5 >&2
    perf/failover.sh "$swarm" "$lab" "${1:-5}"
}

floating() {
    packages crun busybox-static iproute2 iputils-ping util-linux procps curl jq
    scripts/unpack-packages.sh keepalived keepalived || exit 1
    prepare_lab v
    hosts up --nodes 3 >&2
    perf/floating.sh "$swarm" "$lab" "${1:-3}"
}

scale() { # scale [nodes=N] [tasks=N] [idle=SECONDS] [managers=3] [docker]
    local word n nodes=300 tasks='' idle=30 managers=1 docker='' switch disrupt sockets=()
    for word; do
        if [[ $word =~ ^(nodes|tasks|idle)=[1-9][0-9]*$ || $word =~ ^managers=[13]$ ]]; then local "${word?}"
        elif [ "$word" = docker ]; then docker=1
        else echo "scale takes nodes=N, tasks=N, idle=SECONDS, managers=3 and docker, not \"$word\"" >&2; exit 2; fi
    done
    [ "$nodes" -ge 2 ] || { echo "scale needs at least 2 nodes" >&2; exit 2; }
    packages crun iproute2 util-linux jq
    build perf/SwarmNet.Perf.Scale
    if [ -n "$docker" ]; then
        packages busybox-static docker.io curl procps
        use_recent_docker
        stock=$PWD/tests/tools/reference-swarm.sh
        export REFSWARM_NAME=$lab-s REFSWARM_DIR=/tmp/swarmnet-$lab-s REFSWARM_NET=10.81.0 REFSWARM_IMG=/tmp/swarmnet-$lab-s/busybox.tar
        trap '"$stock" down >/dev/null 2>&1' EXIT
        { "$stock" up "$managers" && "$stock" swarm "$managers"; } >&2 || exit 1
        for n in $(seq "$managers"); do sockets+=("$("$stock" sock "$n")"); done
        switch=/run/netns/rs-sw-$REFSWARM_NAME disrupt="'$stock' crash \$1"
        [ "$managers" != 1 ] || disrupt="'$stock' stop 1 && '$stock' start 1"
    else
        prepare_lab s
        {
            hosts up --nodes "$managers"
            folder=$(host 1 Socket) folder=${folder%/node1/*}
            on 1 init --advertise-addr 10.77.0.11
            for n in $(seq 2 "$managers"); do on "$n" join --token "$(on 1 join-token -q manager)" 10.77.0.11:2377; done
        } >&2
        for n in $(seq "$managers"); do sockets+=("$(host "$n" Socket)"); done
        switch=$folder/switch.netns disrupt="'$swarm' lab stop --name $lab --power-off node\$1"
        [ "$managers" != 1 ] || disrupt="'$swarm' lab stop --name $lab node1 && '$swarm' lab start --name $lab node1"
    fi
    echo "machine: $(nproc) processors, $(uname -r), load $(cut -d' ' -f1 /proc/loadavg)"
    echo
    # The workers keep their state in memory, so that the disk is the managers' alone.
    nsenter --net="$switch" unshare --mount --propagation private sh -c 'mount -t tmpfs tmpfs /dev/shm && exec "$@"' sh \
        dotnet perf/SwarmNet.Perf.Scale/bin/Release/net11.0/SwarmNet.Perf.Scale.dll \
        run /dev/shm "$nodes" "${tasks:-$((30 * nodes))}" "$idle" "$disrupt" "${sockets[@]}"
}

observe() {
    packages crun busybox-static iproute2 util-linux procps jq iperf3 wrk nginx-light
    build perf/SwarmNet.Perf.DataPlane
    prepare_lab o
    {
        hosts up --nodes 2
        folder=$(host 1 Socket) folder=${folder%/node1/*}
        scripts/busybox-rootfs.sh "$image"
        for n in 1 2; do
            echo '{"metrics-addr": "127.0.0.1:9323"}' >"$folder/node$n/etc/daemon.json"
            hosts stop node$n && hosts start node$n && on $n image import "$image" busybox:latest
        done
        on 1 init --advertise-addr 10.77.0.11
        on 2 join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377
        network=$(on 1 network create -d overlay net)
        # The tasks lend their networks to this machine's wrk and nginx.
        on 1 service create -qd --no-resolve-image --network net --name client --constraint node.hostname==node1 busybox sleep 1000
        on 1 service create -q --no-resolve-image --network net --name server --constraint node.hostname==node2 -p 8080:80 busybox sleep 1000
        vip=$(on 1 service inspect server | jq -r --arg id "$network" '.[0].Endpoint.VirtualIPs[] | select(.NetworkID == $id).Addr')
    } >&2
    echo "machine: $(nproc) processors, $(uname -r)"
    echo
    dotnet perf/SwarmNet.Perf.DataPlane/bin/Release/net11.0/SwarmNet.Perf.DataPlane.dll \
        observe "$(host 1 Socket)" "$(task 2)" "$(task 1)" "${vip%/*}" "$folder/switch.netns" 10.77.0.11 "$(host 1 Pid)" "$(host 2 Pid)"
}

raft() {
    packages etcd-server gcc iproute2 nftables util-linux
    build perf/SwarmNet.Perf.Raft
    if [ -z "$smoke" ]; then
        export SWARMNET_PERF_RELEASE=$PWD/artifacts/api/$latest_release-runnable SWARMNET_PERF_DELAY=$PWD/artifacts/delay
        scripts/api-baseline.sh $latest_release-runnable SwarmNet.Linux SwarmNet.Raft >&2 || exit 1
        gcc -O2 -o "$SWARMNET_PERF_DELAY" tests/SwarmNet.Cluster.Tests/Layouts/delay.c || exit 1
    fi
    echo "machine: $(nproc) processors, $(uname -r); $(etcd --version | head -1), both on $(df --output=fstype "${TMPDIR:-/tmp}" | tail -1), fsync on"
    echo
    # A network of its own: the failing clusters run on hosts that are made in it.
    unshare --net sh -c 'ip link set lo up && exec "$@"' sh dotnet perf/SwarmNet.Perf.Raft/bin/Release/net11.0/SwarmNet.Perf.Raft.dll "$@"
}

dns() {
    local cpus with=artifacts/unpacked/dns-servers/run
    packages dnsperf dnsutils dnsmasq-base iproute2 util-linux
    [ -n "$smoke" ] || scripts/unpack-packages.sh dns-servers unbound bind9 knot nsd || exit 1
    [ -x $with ] && with=$PWD/$with || with=env
    build perf/SwarmNet.Perf.Dns
    cpus=$(awk '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)
    export SERVER_CPU=${cpus%%[,-]*}
    if [[ $* =~ stock || ! $* =~ portable|dnsmasq|unbound|bind9|knot|nsd ]]; then
        packages busybox-static docker.io curl procps
        use_recent_docker
        export STOCK_SWARM=$PWD/tests/tools/reference-swarm.sh REFSWARM_NAME=$lab-dns REFSWARM_DIR=/tmp/swarmnet-$lab-dns REFSWARM_NET=10.80.0
        export REFSWARM_IMG=$REFSWARM_DIR/busybox.tar
        trap '"$STOCK_SWARM" down >/dev/null 2>&1' EXIT
        taskset -c "$SERVER_CPU" "$STOCK_SWARM" up 1 >&2 || exit 1
    fi
    echo "machine: $(nproc) processors, $(uname -r)"
    echo
    ulimit -n "$(ulimit -Hn)" # peers take a socket for each open question
    "$with" unshare --net sh -c 'ip link set lo up && exec "$@"' sh taskset -c "${cpus##*[,-]}" dotnet perf/SwarmNet.Perf.Dns/bin/Release/net11.0/SwarmNet.Perf.Dns.dll "$@"
}

gossip() {
    local name=SwarmNet.Perf.Gossip
    packages serf iproute2 util-linux
    echo "machine: $(nproc) processors, $(uname -r); $(serf version | head -1)"
    echo
    if [ -n "$smoke" ]; then
        build perf/$name && dotnet perf/$name/bin/Release/net11.0/$name.dll
    else
        dotnet publish perf/$name -c Release -o artifacts/perf-gossip -v q -nologo >&2 && artifacts/perf-gossip/$name
    fi
}

page() {
    local swarm=${SWARMNET_BINARY:-$PWD/artifacts/swarm/swarm}
    packages chromium
    build perf/SwarmNet.Perf.Page
    [ -n "$smoke${SWARMNET_BINARY:-}" ] && [ -x "$swarm" ] || scripts/publish.sh || exit 1
    echo "machine: $(nproc) processors, $(uname -r); $(chromium --version 2>/dev/null | cut -d' ' -f1,2)"
    echo
    dotnet perf/SwarmNet.Perf.Page/bin/Release/net11.0/SwarmNet.Perf.Page.dll "$swarm"
}

gossip_sim() {
    build perf/SwarmNet.Gossip.Simulator
    dotnet perf/SwarmNet.Gossip.Simulator/bin/Release/net11.0/SwarmNet.Gossip.Simulator.dll "$@"
}

allocations() {
    local project name worse=0
    for project in perf/SwarmNet.*.Benchmarks; do
        name=$(basename "$project")
        build "$project"
        dotnet "$project/bin/Release/net11.0/$name.dll" --allocations perf/allocations.txt "$@" || worse=1
    done
    exit $worse
}

# smoke [--no-build]: each measurement once with its smallest sizes. What needs a tool that is not installed says so and is left out.
smoke() {
    local project failed=0 words=(veth peers bpf nftables allocations) peers=(portable)
    [ "${1:-}" != --no-build ] || built=1
    smoke=1 lab=smoke$$
    export SWARMNET_PERF_SMOKE=1 TMPDIR
    TMPDIR=$(mktemp -d) || exit 1
    trap 'rm -rf "$TMPDIR"' EXIT
    trap 'exit 130' INT TERM HUP # waits for the measurement that runs, which has the signal too and cleans up
    has() { # has WHAT TOOL...
        local tool
        for tool in "${@:2}"; do command -v "$tool" >/dev/null || { echo "$1: left out, $tool is not installed"; return 1; }; done
    }
    try() { # try WHAT COMMAND...: in a shell of its own, whose traps clean up
        local start=$SECONDS
        if ("${@:2}") >"$TMPDIR/log" 2>&1; then echo "$1: runs ($((SECONDS - start)) s)"; else
            failed=1
            echo "$1: FAILED"
            cat "$TMPDIR/log"
        fi
    }
    code() { build "$1" && dotnet "$1/bin/Release/net11.0/$(basename "$1").dll" --allocations perf/allocations.txt; }
    for project in perf/SwarmNet.*.Benchmarks; do try "$(basename "$project") allocations" code "$project"; done
    has gossip serf ip && try gossip gossip
    try gossip-sim gossip_sim
    try gossip-tables gossip_sim tables
    has growth ip unshare && try growth growth
    has page chromium && try page page
    if has "raft beside etcd" etcd ip nft tc; then try raft raft; else try "raft core" raft core; fi
    has "dns beside dnsmasq" dnsmasq && peers+=(dnsmasq)
    has "dns beside unbound, bind9, knot and nsd" artifacts/unpacked/dns-servers/run && peers+=(unbound bind9 knot nsd)
    has dns dnsperf dig ip && try "dns ${peers[*]}" dns zone slow "${peers[@]}"
    has "dataplane ipvs" qemu-system-x86_64 ipvsadm && words+=(ipvs)
    if has "dataplane forwarding" iperf3 wrk nginx curl; then
        words+=(vip changes mesh)
        has "dataplane stock" dockerd docker && words+=(stock)
    fi
    has dataplane ip nft && try "dataplane ${words[*]}" dataplane "${words[@]}"
    has sweep dockerd docker docker-registry buildah crun busybox curl jq socat && try sweep control_plane all
    has deploy dockerd docker docker-registry buildah crun busybox curl jq && try deploy deploy 8 1
    has partition crun busybox nft && try partition partition 1
    has copies crun busybox rsync jq && try copies of_volumes copies file megabytes=8 copies=5
    has backup crun busybox micromamba && try backup of_volumes backup 4
    has availability docker crun curl rsync micromamba && try availability beside_compose availability update rounds=1
    has up docker crun micromamba && try up beside_compose up 1
    has tasks crun busybox jq && try tasks tasks 1
    has paths crun busybox jq nft && try paths paths host
    has ports crun busybox jq haproxy wrk && try ports ports seconds=2 fill=1000 count=1000
    has wireguard crun busybox jq wg wireguard-go && try wireguard wireguard
    has "wireguard idle" dockerd docker crun busybox curl jq wg wireguard-go && try "wireguard idle" control_plane idle wireguard
    has scale crun jq && try scale scale nodes=5 tasks=60 idle=1
    has nodes crun busybox jq nft && try nodes nodes endpoints=200 cycles=1 nodes=2 seconds=1
    has observe crun busybox jq iperf3 wrk nginx && try observe observe
    exit $failed
}

case "${1:-}" in
    '' | -h | --help) list ;;
    sweep) groups=("${@:2}"); control_plane sweep ;;
    footprint) control_plane footprint ;;
    lossless) control_plane lossless ;;
    deploy) shift; deploy "$@" ;;
    availability | up) beside_compose "$@" ;;
    copies | backup) of_volumes "$@" ;;
    allocations) shift; allocations "$@" ;;
    dataplane) shift; dataplane "$@" ;;
    ports) shift; ports "$@" ;;
    growth) shift; growth "$@" ;;
    partition) shift; partition "$@" ;;
    floating) shift; floating "$@" ;;
    failover) shift; failover "$@" ;;
    scale) shift; scale "$@" ;;
    tasks) shift; tasks "$@" ;;
    nodes) shift; nodes "$@" ;;
    calibration) shift; calibration "$@" ;;
    links) links ;;
    observe) observe ;;
    paths)
        case "${2:-host}" in
            host) paths host ;;
            guest) in_guest paths in-guest ;;
            in-guest) paths guest ;;
            *) list >&2; exit 2 ;;
        esac
        ;;
    wireguard)
        case "${2:-host}" in
            host) wireguard ;;
            guest) in_guest wireguard ;;
            idle) control_plane idle wireguard ;;
            *) list >&2; exit 2 ;;
        esac
        ;;
    bench) paths bench ;;
    raft) shift; raft "$@" ;;
    dns) shift; dns "$@" ;;
    gossip) gossip ;;
    page) page ;;
    gossip-sim) shift; gossip_sim "$@" ;;
    smoke) shift; smoke "$@" ;;
    *)
        project=$(ls -d perf/*.Benchmarks 2>/dev/null | grep -i "\.${1%-code}\.Benchmarks$" | head -1)
        [ -n "$project" ] || { echo "there is no benchmark \"$1\"" >&2; list >&2; exit 2; }
        shift
        exec dotnet run -c Release --project "$project" -- --filter '*' "$@"
        ;;
esac
