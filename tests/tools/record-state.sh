#!/bin/bash
# Records what a release writes to disk, for the tests that later releases open it: record-state.sh SWARM NAME.
# Run it once for each release, with that release's program. The archive State/release-NAME.tar.xz holds:
#   state/        the state folder of a single manager whose containers were running. If the release can, it uses WireGuard, and has a
#                 network policy, the current copy of a moved volume and the old copy of another. It also holds a floating address, and
#                 has the standby copy and the pinned image of a service whose host is down. Its Compose project has two
#                 deployments, a read-only path, and a writable one with uploaded data.
#   swarm.backup  a backup of the same moment
#   shop.tar      that project's archive, if the release has "stack backup"
#   api/          what the release itself answered about every object
set -euo pipefail
swarm=$1 name=$2 lab=record work=$(mktemp -d) archives=(swarm.backup)
states=$(cd "$(dirname "$0")/../SwarmNet.Cluster.Tests/State" && pwd)

# Paths of the lab end up in the recording, so it lives in the default folder.
unset SWARMNET_LABS
node=/var/lib/swarmnet-labs/$lab/node1
"$swarm" lab up --name $lab --nodes 2
trap '"$swarm" lab down --name $lab >/dev/null 2>&1; rm -rf "$work"' EXIT
on() { "$swarm" -H "unix://$node/run/swarm.sock" "$@"; }
api() { curl -sSf --unix-socket "$node/run/swarm.sock" "http://engine/v1.41$1" "${@:2}"; }
wait_for() {
    for _ in $(seq 600); do "$@" && return; sleep 0.2; done
    echo "timed out: $*" >&2
    exit 1
}
has_logged() { [ "$(on service logs --raw web | grep -c 'a later secret')" = 2 ]; }
is_running() { [ "$(on service ls -f name=web --format '{{.Replicas}}')" = 2/2 ]; }
is_down() { [ "$(on node inspect --format '{{.Status.State}}' node2)" = down ]; }
has_read() { [ "$(on service logs --raw reads-arrived)" = "after the move" ]; }
is_waiting() { [[ $(on why reads-left) == *'is waiting for volume left'* ]]; }
has_standby() { on why copied | grep 'has a standby copy on node1' >/dev/null; }
has_snapshot() { find "$node/state/swarm/raft/snapshots" -name '*.snap' ! -name '0000000000000000.snap' | grep -q .; }

# The certificates are valid for as long as the root is.
on init --advertise-addr 10.77.0.11 --cert-expiry 175200h

# The smallest useful image: one program that prints the files that it is given, and then waits.
gcc -Os -nostdlib -static -s -fno-stack-protector -Wl,--build-id=none -x c - -o "$work/show" <<'C'
static long call(long number, long a, long b, long c) {
    __asm__ volatile ("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return number;
}
__attribute__((used)) static void run(long *stack) {
    char text[256];
    for (long i = 2; i <= stack[0]; i++) {
        long count = call(0, call(2, stack[i], 0, 0), (long)text, sizeof text);
        if (count > 0) call(1, 1, (long)text, count);
    }
    for (;;) call(34, 0, 0, 0);
}
__asm__(".text\n.globl _start\n_start: mov %rsp, %rdi\ncall run");
C
tar cC "$work" show | on import --change 'ENV FROM_IMAGE=1' - show
on tag show show:second

# These objects are in the Raft snapshot.
echo "a secret" | on secret create key -
echo "a setting" | on config create setting -
on network create -d overlay --subnet 10.99.0.0/24 --label kept=yes demo
on update --snapshot-interval 2
for number in 1 2 3; do on node update --label-add "step=$number" node1; done
wait_for has_snapshot
on update --snapshot-interval 10000

# These are only in the log after it. So are changes of the labels of a secret and a config, whose entries need not repeat the data.
echo "a later secret" | on secret create later -
for object in secrets/key configs/setting; do
    found=$(api "/$object")
    api "/$object/update?version=$(jq .Version.Index <<<"$found")" -H 'Content-Type: application/json' \
        -d "$(jq '.Spec | .Labels = {changed: "yes"}' <<<"$found")"
done
on service create --detach --no-resolve-image --name web --replicas 2 --network demo --secret key --secret later --config setting \
    --publish 8080:80 --mount source=data,target=/data,volume-label=kept=yes --stop-grace-period 0s \
    show /show /run/secrets/key /setting /run/secrets/later /data/file
wait_for is_running
wait_for has_logged
echo "in a volume" >"$node/state/volumes/data/_data/file"
on service update --detach --label-add recorded=yes web

# The first release has no standalone containers and no local networks.
if on --help | grep '^  run ' >/dev/null; then
    on network create --subnet 10.98.0.0/24 local
    on run --detach --name standalone --network local --restart always --stop-timeout 0 --volume data:/data show /show /data/file
fi

if on --help | grep '^  up ' >/dev/null; then
    mkdir -p "$work/shop/site" "$work/shop/state/uploads"
    echo state/uploads >"$work/shop/.gitignore"
    echo uploaded >"$work/shop/state/uploads/file"
    tar cC "$work" show | on import - localhost/shop
    cat >"$work/shop/compose.yaml" <<'YAML'
services:
  app:
    image: localhost/shop
    command: /show /site/page /state/settings /state/uploads/file
    restart: always
    stop_signal: SIGKILL
    volumes: ["./site:/site:ro", "./state:/state"]
    deploy: {update_config: {monitor: 1s}}
YAML
    for version in 1 2; do
        echo "page $version" >"$work/shop/site/page"
        echo "settings $version" >"$work/shop/state/settings"
        DOCKER_HOST=unix://$work/no-docker.sock on up -f "$work/shop/compose.yaml" --existing-data upload
    done
    if on stack --help | grep '^  backup ' >/dev/null; then
        on stack backup shop "$work/shop.tar"
        archives+=(shop.tar)
    fi
fi

if on volume --help | grep '^  move ' >/dev/null; then
    second=/var/lib/swarmnet-labs/$lab/node2
    "$swarm" -H "unix://$second/run/swarm.sock" join --token "$(on join-token -q worker)" 10.77.0.11:2377
    on update --wireguard

    # Each volume is written after its move, so the copy that was left behind is out of date.
    for move in "arrived node2 node1" "left node1 node2"; do
        read -r volume from to <<<"$move"
        echo "before the move" >"$work/file"
        tar cC "$work" file | on volume import --node "$from" "$volume"
        on volume move "$volume" "$to"
        echo "after the move" >"/var/lib/swarmnet-labs/$lab/$to/state/volumes/$volume/_data/file"
    done
    if on volume --help | grep '^  failover ' >/dev/null; then
        on update --floating-address 10.77.0.99
        echo "in a pinned image" >"$work/pinned"
        tar cC "$work" show pinned | on import - localhost/pinned
        echo "in a standby copy" >"$work/file"
        tar cC "$work" file | on volume import --node node2 copied
        on service create --quiet --name copied --label swarmnet.volume-copy-every=1h --mount source=copied,target=/data \
            --stop-grace-period 0s localhost/pinned /show /pinned /data/file
        wait_for has_standby

        # From here on, only the pin leads to the service's image.
        on tag show localhost/pinned
    fi
    "$swarm" lab stop --name $lab --power-off node2
    wait_for is_down
    for volume in arrived left; do
        on service create --detach --no-resolve-image --name "reads-$volume" --network demo --accept-from none --volume-policy follow \
            --mount "source=$volume,target=/data" --stop-grace-period 0s show /show /data/file
    done
    wait_for has_read

    # The lost host's grace time must be over, or the tests would have to wait for it.
    wait_for is_waiting
fi

mkdir "$work/api"
for kind in swarm nodes services secrets configs networks volumes images/json containers/json; do
    api "/$kind" >"$work/api/${kind%/json}.json"
done
on backup "$work/swarm.backup"
"$swarm" lab stop --name $lab node1
tar cJ --sparse --exclude='rootfs/*' --exclude='work/*' --exclude=io/control -f "$states/release-$name.tar.xz" \
    -C "$node" state -C "$work" "${archives[@]}" api
ls -l "$states/release-$name.tar.xz"
