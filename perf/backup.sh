#!/usr/bin/env bash
# Times `swarm stack backup` of a running task's volume against tar over nc, and measures memory and restic's deduplication.
#   backup.sh SWARM [MEGABYTES]       SWARM is the binary; the default size is 2048. Needs root, busybox, GNU time and restic 0.17.
# The volume is on a worker. Both sides end with an archive on the manager's disk, and take turns three times.
set -eu -o pipefail
swarm=$(realpath "$1") megabytes=${2:-2048} lab=backup$$
cd "$(dirname "$0")/.."
folder=${SWARMNET_LABS:-/var/lib/swarmnet-labs}/$lab work=$(mktemp -d)
export PATH=$PWD/artifacts/restic/bin:$PATH RESTIC_REPOSITORY=$work/restic RESTIC_PASSWORD=example RESTIC_CACHE_DIR=$work/cache
manager=("$swarm" -H "unix://$folder/node1/run/swarm.sock") worker=("$swarm" -H "unix://$folder/node2/run/swarm.sock")
trap '"$swarm" lab down --name "$lab" >/dev/null; rm -rf "$work"' EXIT
on() { "$swarm" lab exec --name "$lab" "$1" -- "${@:2}"; }
now() { date +%s%3N; }
quietly() { "$@" >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }; }
ratio() { awk "BEGIN { printf \"%.2f\", $1 / $2 }"; }
daemon() { pgrep -of "daemon.*$folder/$1"; }
mebibytes() { awk -v field="$2:" '$1 == field { printf "%d", $2 / 1024 }' "/proc/$(daemon "$1")/status"; }
measured() { quietly env time -f %M -o "$work/peak" "${manager[@]}" "$@"; }
into_restic() {
    quietly restic backup --stdin-filename shop.tar --stdin-from-command -- "${manager[@]}" stack backup shop -
    du -sb "$work/restic" | cut -f1
}

command -v restic >/dev/null || quietly micromamba create -y -p "$PWD/artifacts/restic" -c conda-forge restic
[ -x /usr/bin/time ] || quietly scripts/install-packages.sh time
quietly restic init
quietly "$swarm" lab up --name "$lab" --nodes 2
quietly "${manager[@]}" init --advertise-addr 10.77.0.11
quietly "${worker[@]}" join --token "$("${manager[@]}" join-token -q worker)" 10.77.0.11:2377
quietly scripts/busybox-rootfs.sh "$work/busybox.tar"
quietly "${manager[@]}" image import "$work/busybox.tar" localhost/busybox
quietly "${manager[@]}" service create --name shop_db --label com.docker.stack.namespace=shop --constraint node.hostname==node2 \
    --volume-policy follow --mount source=shop_data,target=/data localhost/busybox sleep 1d
data=$("${worker[@]}" volume inspect --format '{{.Mountpoint}}' shop_data)
head -c "${megabytes}M" /dev/urandom | split -b 16M - "$data/"

measured stack ls
idle=$(($(cat "$work/peak") / 1024)) first=$(mebibytes node1 VmRSS) second=$(mebibytes node2 VmRSS)
for node in node1 node2; do echo 5 >"/proc/$(daemon $node)/clear_refs"; done
for _ in 1 2 3; do
    sync -f "$folder"
    on node1 busybox nc -l -p 7000 -e sh -c "cat >'$folder/shop.tar'" &
    until [ -n "$(on node1 ss -Hltn 'sport = 7000')" ]; do sleep 0.1; done
    start=$(now)
    on node2 busybox nc 10.77.0.11 7000 -e tar -cC "$data" .
    wait $!
    sync "$folder/shop.tar"
    plain=$(($(now) - start))
    tar -df "$folder/shop.tar" -C "$data"
    rm "$folder/shop.tar"

    sync -f "$folder"
    start=$(now)
    measured stack backup shop "$folder/shop.tar"
    ours=$(($(now) - start))
    tar -df "$folder/shop.tar" -C "$data" --transform 's,^volumes/shop_data,.,' volumes/shop_data
    rm "$folder/shop.tar"
    echo "$megabytes MiB: backup $ours ms, tar over nc $plain ms, ratio $(ratio $ours $plain);" \
        "growth in MiB: client $(($(cat "$work/peak") / 1024 - idle))," \
        "manager $(($(mebibytes node1 VmHWM) - first)), worker $(($(mebibytes node2 VmHWM) - second))"
done

before=$(into_restic)
head -c $((megabytes * 1024 * 1024 / 100)) /dev/urandom >>"$data/aa"
after=$(into_restic)
echo "after 1 % was appended, restic's repository grew by $(ratio $((100 * (after - before))) "$before") %"
