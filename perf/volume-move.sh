#!/usr/bin/env bash
# Times `swarm volume move` against `tar | nc | tar` between two lab hosts, and reports the daemons' peak memory. Needs root and busybox.
#   volume-move.sh SWARM [MEGABYTES]       SWARM is the binary; the default size is 1024
# Both sides end with the data on disk. The large size runs three times.
set -eu
swarm=$(realpath "$1") megabytes=${2:-1024} lab=move$$ round=0
folder=${SWARMNET_LABS:-/var/lib/swarmnet-labs}/$lab
on() { "$swarm" lab exec --name "$lab" "$1" -- "${@:2}"; }
api() { "$swarm" -H "unix://$folder/$1/run/swarm.sock" "${@:2}"; }
now() { date +%s%3N; }
peaks() { for pid in $(pgrep -f "daemon.*$folder/node"); do awk '/VmHWM/ { printf "%d MB ", $2 / 1024 }' "/proc/$pid/status"; done; }

"$swarm" lab up --name "$lab" --nodes 2 >/dev/null
trap '"$swarm" lab down --name "$lab" >/dev/null' EXIT
api node1 init --advertise-addr 10.77.0.11 >/dev/null
api node2 join --token "$(api node1 join-token -q worker)" 10.77.0.11:2377 >/dev/null

for size in $((megabytes / 8)) "$megabytes" "$megabytes" "$megabytes"; do
    name=data$((++round))
    data=$(api node1 volume inspect --format '{{.Mountpoint}}' "$(api node1 volume create "$name")")
    head -c "${size}M" /dev/urandom | split -b 16M - "$data/"
    sync -f "$data"
    mkdir "$folder/plain"

    on node2 sh -c "busybox nc -l -p 7000 -e tar -xC '$folder/plain'" &
    until on node2 ss -Hltn 'sport = 7000' | grep -q .; do sleep 0.1; done
    start=$(now)
    on node1 busybox nc 10.77.0.12 7000 -e tar -cC "$data" .
    wait
    sync -f "$folder/plain"
    plain=$(($(now) - start))
    diff -r "$data" "$folder/plain"
    rm -r "$folder/plain"

    start=$(now)
    api node1 volume move --from node1 "$name" node2 >/dev/null 2>&1
    moved=$(($(now) - start))
    diff -r "$data" "$(api node2 volume inspect --format '{{.Mountpoint}}' "$name")"
    echo "$size MB: move $moved ms, tar | nc | tar $plain ms, ratio $(awk "BEGIN { printf \"%.2f\", $moved / $plain }"), peaks $(peaks)"
    api node1 volume rm "$name" >/dev/null
    api node2 volume rm "$name" >/dev/null
    sync -f "$folder"
done
