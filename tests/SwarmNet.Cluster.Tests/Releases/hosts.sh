#!/bin/bash
# Sourced by scripts that run in a network namespace of their own, without a way out. That namespace is the outside world, 192.0.2.1.
# `start_hosts` adds node1 and node2, 192.0.2.11 and .12, each with systemd and sshd (tests/tools/systemd-bed.sh).
set -Eeuo pipefail
[ -z "$(ip -o address)" ] || { echo "run it in an empty network namespace: unshare --net $0" >&2; exit 2; }
repository=$PWD unpacked=$PWD/artifacts/unpacked work=$(mktemp -d) disks=$(mktemp -d -p /dev/shm)
declare -A first_process bed_of
servers=() wait_seconds=180 poll_seconds=1 life_seconds=1500
unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG SWARM_HOST SSH_AUTH_SOCK {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY

until_ok() { local end=$((SECONDS + wait_seconds)); until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep "$poll_seconds"; done; }
serve() { "$@" >>"$work/servers.log" 2>&1 & servers+=($!); }
enter() { nsenter --all --target "${first_process[$1]}" env HOME=/root bash -ec "$2"; }
run_as_root() { enter "$@"; }
on() { run_as_root "$1" "cd /root; [ ! -d release ] || cd release; $2" </dev/null; }

kill_host() { # The cable goes first, so that no peer sees a connection close.
    ip link del "$1" 2>/dev/null || true
    kill -KILL "${first_process[$1]}"
    unset "first_process[$1]"
    until_ok has_ended "${bed_of[$1]}"
}

has_ended() { # A process that version 1 of the cgroups has frozen dies only when it is thawed.
    find "/sys/fs/cgroup/freezer/swarmnet-bed-$1" -name freezer.state -exec sh -c 'echo THAWED >"$1"' sh {} \; 2>/dev/null || true
    ! kill -0 "$1" 2>/dev/null
}

says() { # says EXIT-CODE PATTERN HOST COMMAND
    local code=0
    on "$3" "$4" >"$work/said" 2>&1 || code=$?
    cat "$work/said"
    [ "$code" = "$1" ] && grep -qE "$2" "$work/said"
}

report() {
    [ "$BASH_SUBSHELL" = 0 ] || return 0
    echo "FAILED at line $1: $2"
    tail -n 20 "$work/servers.log"
    for host in "${!first_process[@]}"; do on "$host" 'journalctl -u swarm -u test-sshd --no-pager | tail -n 15' || true; done
    # shellcheck disable=SC2016 # expanded on the host
    on node1 'swarm why; for s in $(swarm service ls -q); do timeout 10 swarm service logs --tail 15 $s; done' || true
}

finish() {
    for host in "${!first_process[@]}"; do kill_host "$host" || true; done
    [ ${#servers[@]} = 0 ] || kill "${servers[@]}" || true
    wait
    rm -rf "$work" "$disks"
}
trap 'report "$LINENO ${BASH_LINENO[*]}" "$BASH_COMMAND"' ERR
trap finish EXIT

start_world() {
    ip link set lo up
    ip link add world address 02:00:00:00:00:01 type bridge
    ip addr add 192.0.2.1/24 dev world
    ip link set world up
    touch "$work/servers.log"
    ssh-keygen -q -t ed25519 -N '' -f "$work/host-key"
    ssh-keygen -q -t ed25519 -N '' -f "$work/user-key"
}

start_hosts() { # start_hosts RELEASE-FOLDER, which node1 gets as /root/release
    start_world
    add_host 1
    add_host 2
    on node1 "cp -r $1 /root/release"
}

boot_host() { # boot_host NUMBER, from its disk
    local n=$1 pid
    mkdir -p "$disks/$n"
    "$repository/tests/tools/systemd-bed.sh" --timeout "$life_seconds" --disk "$disks/$n" -- sleep infinity >>"$work/servers.log" 2>&1 &
    bed_of[node$n]=$!
    until_ok find_first_process $!
    first_process[node$n]=$pid
    until_ok on "node$n" 'systemctl is-active -q dbus.socket' 2>/dev/null
    ip link add "node$n" type veth peer name eth0 address "02:00:00:00:00:1$n" netns "$pid"
    ip link set "node$n" master world up
    on "node$n" "
        hostname node$n
        ip link set lo up; ip link set eth0 up; ip addr add 192.0.2.1$n/24 dev eth0; ip route add default via 192.0.2.1"
}

add_host() { # add_host NUMBER, with an empty disk
    local n=$1
    rm -rf "${disks:?}/$n"
    boot_host "$n"
    on "node$n" "
        rm -rf /etc/resolv.conf /etc/apt/sources.list /etc/apt/sources.list.d /root/.ssh /root/.docker
        echo 'nameserver 192.0.2.1' >/etc/resolv.conf
        echo '127.0.0.1 localhost node$n' >/etc/hosts
        install -D -m 600 $work/user-key /root/.ssh/id_ed25519
        echo \"* \$(cat $work/host-key.pub)\" >/root/.ssh/known_hosts
        getent passwd sshd >/dev/null || useradd --system sshd
        usermod --password '*' root
        cp -r $unpacked/sshd/usr/lib/openssh /usr/lib/"
    start_sshd "$n"
}

start_sshd() { # start_sshd NUMBER, after each boot
    local n=$1
    on "node$n" "
        install -m 644 $work/user-key.pub /run/authorized_keys
        mkdir -p /run/sshd
        systemd-run -q -u test-sshd $unpacked/sshd/run $unpacked/sshd/usr/sbin/sshd -D -f /dev/null -h $work/host-key \\
            -o AuthorizedKeysFile=/run/authorized_keys -o StrictModes=no -o 'Subsystem sftp internal-sftp'"
    until_ok on "node$n" "ssh -q 192.0.2.1$n true"
}

find_first_process() { # sets pid to the systemd below the bed's script, timeout and unshare
    pid=$(pgrep -x timeout -P "$1") && pid=$(pgrep -P "$pid") && pid=$(pgrep -x systemd -P "$pid")
}
