#!/usr/bin/env bash
# What standby copies and moves cost at the size of real data, between the two workers of a lab. `perf/run.sh copies` explains the words.
#   copies.sh SWARM [WORD...]       SWARM is the binary
# Processor times are those of the daemons with the programs that they run, and include their idle time between two copies.
set -eu -o pipefail
cd "$(dirname "$0")/.."
swarm=$(realpath "$1") lab=copies$$ rows=() megabytes=1024 files=200000 database=5000 drain=2000 copies=20 rsync=''
latest_release=6c1d81f0
old=$PWD/artifacts/releases/$latest_release/swarm
for word in "${@:2}"; do
    if [[ $word =~ ^(megabytes|files|database|drain|copies)=[1-9][0-9]*$ || $word =~ ^rsync=/ ]]; then declare "${word?}"
    elif [[ $word =~ ^(file|files|btrfs|drain)$ ]]; then rows+=("$word")
    else echo "copies takes file, files, btrfs, drain, megabytes=N, files=N, database=N, drain=N, copies=N and rsync=PATH, not \"$word\"" >&2; exit 2; fi
done
[ ${#rows[@]} -gt 0 ] || rows=(file files btrfs drain)
mkdir -p "${SWARMNET_LABS:=/var/lib/swarmnet-labs}"
work=$(mktemp -d "$SWARMNET_LABS/copies-XXXXXX") binary=$swarm
# A folder in /tmp keeps no task on its host.
notes=$(mktemp -d /tmp/swarmnet-copies-XXXXXX)
shared=$notes/shared
[ "$(df --output=fstype "$work" | tail -1)" = ext4 ] || echo "warning: $SWARMNET_LABS is not on ext4" >&2

down() {
    "$binary" lab down --name "$lab" >/dev/null 2>&1 || true
    ! mountpoint -q "$work/btrfs" || umount --lazy "$work/btrfs"
    rm -f "$work/btrfs.img"
}
trap 'down; rm -rf "$work" "$notes"' EXIT
on() { "$binary" -H "unix://$folder/node$1/run/swarm.sock" "${@:2}"; }
pid() { jq ".Nodes[$1 - 1].Daemon.Pid" "$folder/lab.json"; }
ticks() { sed 's/.*) //' "/proc/$(pid "$1")/stat" | awk '{ print $12 + $13 + $14 + $15 }'; }
written() { awk '/^write_bytes/ { print $2 }' "/proc/$(pid "$1")/io"; }
calc() { awk "BEGIN { printf \"%.${2:-2}f\", $1 }"; }
row() { printf '| %s | %s | %s |\n' "$@"; }
quietly() { "$@" >"$work/log" 2>&1 || { cat "$work/log" >&2; exit 1; }; }
await() { # await WHAT COMMAND...
    local end=$((SECONDS + 900))
    until "${@:2}"; do
        [ $SECONDS -lt $end ] || { echo "gave up waiting until $1" >&2; on 1 why db >&2; exit 1; }
        sleep 0.2
    done
}

up() { # up BINARY ext4|btrfs IMAGE: a manager and two workers, of which node2 has the volume
    local n
    binary=$1
    export SWARMNET_LABS=$work/$2
    folder=$SWARMNET_LABS/$lab
    mkdir -p "$SWARMNET_LABS"
    if [ "$2" = btrfs ]; then
        truncate -s $((4 * (database > drain ? database : drain) + 8000))M "$work/btrfs.img"
        mkfs.btrfs -q "$work/btrfs.img"
        mount -o loop "$work/btrfs.img" "$work/btrfs"
    fi
    "$binary" lab up --name "$lab" --nodes 3
    if [ -n "$rsync" ]; then
        "$binary" lab stop --name "$lab" node3
        PATH=$(dirname "$rsync"):$PATH "$binary" lab start --name "$lab" node3
    fi
    on 1 init --advertise-addr 10.77.0.11
    for n in 2 3; do
        on $n join --token "$(on 1 join-token -q worker)" 10.77.0.11:2377
        on $n image import "$3" bench:latest
    done
    on 2 volume create data
    data=$folder/node2/state/volumes/data/_data
    rm -rf "$shared"
    mkdir -m 777 "$shared"
} >/dev/null

serve() {
    quietly on 1 service create -q --name db --no-resolve-image --volume-policy follow --constraint node.role==worker --stop-grace-period 5m \
        --mount source=data,target=/data --mount "type=bind,source=$shared,target=/shared" "$@"
}
standby() { find "$folder/node3/state/volumes" -maxdepth 1 -name 'data.standby-*' -printf '%T@ %p\n' | sort -n | tail -1 | cut -d' ' -f2-; }
has_new_copy() { [ "$(standby)" != "$last" ] && [ -n "$(standby)" ]; }
next_copy() { last=$(standby); await "a copy arrives" has_new_copy; }
begin_copies() { quietly on 1 service update -d --label-add swarmnet.volume-copy-every=5s db; }

# measure COUNT [COMMAND...] sets the figures of one copy: processor seconds of each node, bytes written by the source, and freezes.
measure() {
    local n since before=() bytes
    # The first copy is sent whole, and the next two leave the tree that the target patches from then on.
    for n in 1 2 3 4; do next_copy; done
    sleep 1
    since=$(date +%s) bytes=$(written 2)
    for n in 1 2 3; do before[n]=$(ticks $n); done
    for n in $(seq "$1"); do next_copy; [ $# = 1 ] || "${@:2}" "$n"; done
    sleep 1
    for n in 1 2 3; do cpu[n]=$(calc "($(ticks $n) - ${before[n]}) / $(getconf CLK_TCK) / $1" 3); done
    period=$(calc "($(date +%s) - $since) / $1")
    total=$(calc "${cpu[1]} + ${cpu[2]} + ${cpu[3]}" 3) wrote=$((($(written 2) - bytes) / $1))
    on 1 events --since "$since" --until 0s -f type=volume --format '{{json .}}' >"$work/events"
    failed=$(jq -s 'map(select(.Action == "copy-failed")) | length' "$work/events")
    frozen=$(jq -s 'map(select(.Action == "copy").Actor.Attributes.frozenMilliseconds | tonumber) | max' "$work/events")
}

one_file() {
    local n before=() first=() idle
    up "$swarm" ext4 "$work/busybox.tar"
    head -c "${megabytes}M" /dev/urandom >"$data/file"
    serve bench sh -c "while :; do
        for n in \$(seq 12); do dd if=/dev/urandom of=/data/file bs=4k count=1 seek=\$(((RANDOM * 32768 + RANDOM) % $((megabytes * 256)))) conv=notrunc; done
        sleep 1
    done 2>/dev/null"
    for n in 1 2 3; do before[n]=$(ticks $n); done
    begin_copies
    next_copy
    for n in 1 2 3; do first[n]=$(($(ticks $n) - before[n])); done
    measure "$copies"
    # What the leader spends in one second without any copy. Some of its checks run only twice a minute.
    quietly on 1 service update -d --label-rm swarmnet.volume-copy-every db
    sleep 5
    idle=$(ticks 1)
    sleep $((3 * copies))
    idle=$(calc "($(ticks 1) - $idle) / $(getconf CLK_TCK) / (3 * $copies)" 4)
    row "ext4, $megabytes MB in one file with 60 changed blocks" \
        "$failed copies failed; frozen for up to $frozen ms; the source writes $(calc "100 * $wrote / $megabytes / 2^20") % of the file" \
        "none fails; under 5 %"
    row "the leader's share of the processor time" \
        "$(calc "100 * ${first[1]} / (${first[1]} + ${first[2]} + ${first[3]})" 1) % of the first copy's $(calc "(${first[1]} + ${first[2]} + ${first[3]}) / $(getconf CLK_TCK)") s; $(calc "100 * ${cpu[1]} / $total" 1) % of a later one's $total s, where $(calc "100 * $idle * $period / $total" 1) % is its idle time" \
        "under 5 %"
    down
}

many_files() {
    local n plain TIMEFORMAT='%U + %S'
    up "$swarm" ext4 "$work/busybox.tar"
    for n in $(seq $(((files + 999) / 1000))); do
        mkdir "$data/$n"
        seq $((files < 1000 ? files : 1000)) | split -l 1 -a 3 - "$data/$n/"
    done
    rsync -a "$data/" "$work/plain/"
    date >>"$data/log"
    plain=$(calc "$({ time rsync -a "$data/" "$work/plain/"; } 2>&1)")
    rm -r "$work/plain"
    serve bench sh -c 'while :; do date >>/data/log; sleep 1; done'
    begin_copies
    measure 5
    row "ext4, $files files and one that changes" \
        "$failed copies failed; frozen for up to $frozen ms; $total processor seconds, against $plain for \`rsync -a\` ($(calc "$total / ($plain + 0.001)"))" \
        "none fails; at most 2"
    down
}

# shellcheck disable=SC2016 # for the container's shell
setup='export PATH=$PATH:$(echo /usr/lib/postgresql/*/bin) PGHOST=/tmp PGUSER=postgres
    ctl() { setpriv --reuid=postgres --regid=postgres --clear-groups pg_ctl -D /data -s -t 600 -w "$@" >&2; }'

fill() { # fill MEGABYTES: puts a database into the volume. It is made once for each size.
    local made=$work/database-$1
    if [ ! -d "$made" ]; then
        mkdir "$made"
        quietly on 2 run --rm -v "$made:/data" bench sh -ec "$setup; chown postgres /data; ctl init -o '-A trust --no-locale -N'
            ctl start -o '-k /tmp -c fsync=off -c wal_level=minimal -c max_wal_senders=0 -c max_wal_size=64MB'
            pgbench -i -q -s $((($1 + 14) / 15)); ctl stop"
    fi
    cp -a "$made/." "$data"
    sync -f "$data"
}

# It notes when the container begins, when the load does, and when PostgreSQL has stopped.
serve_database() {
    serve bench sh -c "date +%s%3N >>/shared/starts; $setup; ctl start -o '-k /tmp'
        pgbench -n -c 4 -R 50 -T 86400 &
        trap 'kill \$!; ctl stop; date +%s%3N >>/shared/stops; exit' TERM
        echo >>/shared/loads; wait"
    await "the load begins" has_loads 1
}
has_loads() { [ -e "$shared/loads" ] && [ "$(wc -l <"$shared/loads")" -ge "$1" ]; }
keep_copy() { btrfs -q subvolume snapshot "$(standby)/_data" "$work/btrfs/check-$1"; }

on_btrfs() {
    local size n sums recovered totals=()
    for size in $((database / 10)) "$database"; do
        up "$swarm" btrfs "$work/postgres.tar"
        fill "$size"
        serve_database
        begin_copies
        next_copy
        # The next start makes the volume a subvolume.
        quietly on 1 service update -d --force db
        await "the task has restarted" has_loads 2
        measure "$copies" keep_copy
        on 1 service rm db >/dev/null
        recovered=0
        for n in $(seq "$copies"); do
            sums=$(on 3 run --rm -v "$work/btrfs/check-$n:/data" bench sh -ec "$setup; rm /data/postmaster.pid; ctl start -o '-k /tmp -c fsync=off'
                psql -Atc 'select count(*) > 0 and sum(delta) = all(array[(select sum(abalance) from pgbench_accounts),
                    (select sum(tbalance) from pgbench_tellers), (select sum(bbalance) from pgbench_branches)]) from pgbench_history'" 2>"$work/log") || true
            if [ "$sums" = t ]; then recovered=$((recovered + 1)); else cat "$work/log" >&2; fi
            btrfs -q subvolume delete "$work/btrfs/check-$n"
        done
        totals+=("$total")
        row "Btrfs, PostgreSQL of $size MB at 50 transactions a second" \
            "$failed copies failed; frozen for up to $frozen ms; $total processor seconds; $recovered of $copies recover" "under 500 ms; all recover"
        down
    done
    row "Btrfs, ten times the size" "$(calc "${totals[1]} / ${totals[0]}") times the processor time" "at most 2"
}

drained() { # drained BINARY ext4|btrfs sets the milliseconds from PostgreSQL's end until the next container's start
    up "$1" "$2" "$work/postgres.tar"
    fill "$drain"
    serve_database
    sleep 10
    quietly on 1 node update --availability drain node2
    await "the database runs again" has_loads 2
    stopped=$(($(tail -1 "$shared/starts") - $(tail -1 "$shared/stops")))
    down
}

drains() {
    local type before
    for type in ext4 btrfs; do
        drained "$old" $type
        before=$stopped
        drained "$swarm" $type
        row "$type, a drain of $drain MB of PostgreSQL under that load" \
            "stopped for $stopped ms, against $before ms with $latest_release ($(calc "$stopped / $before"))" "at most 1.1"
    done
}

[[ " ${rows[*]} " != *" file"* ]] || scripts/busybox-rootfs.sh "$work/busybox.tar" >&2
[[ ! " ${rows[*]} " =~ btrfs|drain ]] || scripts/debian-rootfs.sh "$work/postgres.tar" postgresql-15 postgresql-client-15 dash coreutils util-linux >&2
[[ " ${rows[*]} " != *" drain "* ]] || [ -x "$old" ] || tests/tools/build-release.sh $latest_release >&2
echo "machine: $(nproc) processors, $(uname -r); rsync $(rsync --version | awk 'NR == 1 { print $3 }') to $("${rsync:-rsync}" --version | awk 'NR == 1 { print $3 }')"
echo
row case measured target
row --- --- ---
for name in "${rows[@]}"; do
    case $name in
        file) one_file ;;
        files) many_files ;;
        btrfs) on_btrfs ;;
        drain) drains ;;
    esac
done
