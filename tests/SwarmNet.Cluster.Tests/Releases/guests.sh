#!/bin/bash
# Like hosts.sh, but node1 and node2 are emulated machines that boot Debian 13 from disks of their own (tests/tools/guest-disk.sh), and get
# their addresses by DHCP. Each needs a free processor. Further hosts are namespaces.
# shellcheck source=hosts.sh
. "$(dirname "$0")/hosts.sh"
wait_seconds=600 poll_seconds=4 life_seconds=7000 guest_image=$repository/artifacts/debian-13
declare -A emulator_of

login() { # login NUMBER ARGUMENT...: all commands share one connection, because a handshake takes an emulated processor a second
    ssh -F none -i "$guest_image/key" -o BatchMode=yes -o "UserKnownHostsFile=$guest_image/known_hosts" -o UpdateHostKeys=no \
        -o LogLevel=ERROR -o ConnectTimeout=60 -o ServerAliveInterval=40 \
        -o ControlMaster=auto -o ControlPersist=120 -o "ControlPath=$work/$1.ssh" "root@192.0.2.1$1" "${@:2}"
}
disconnect() { login "$1" -O exit 2>/dev/null || true; }

run_as_root() {
    if [ -n "${first_process[$1]:-}" ]; then
        enter "$@"
    else
        login "${1#node}" "ACME_CA=${ACME_CA:-} CURL_CA_BUNDLE=${CURL_CA_BUNDLE:-} bash -ec ${2@Q}"
    fi
}

power_on() { # power_on NUMBER. A cut loses the guest's page cache and not the host's, so cache=unsafe changes no outcome.
    # QEMU keeps translated code by its address. Without norandmaps, it would translate each health check's program anew.
    local speed='mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests no_timer_check'
    qemu-system-x86_64 -nodefaults -display none -accel tcg -cpu Westmere -smp 1 -m 2048 -device virtio-rng-pci \
        -kernel "$guest_image/kernel" -initrd "$guest_image/initrd" \
        -append "root=/dev/vda ro console=ttyS0 $speed systemd.hostname=node$1" \
        -drive "file=$work/$1.qcow2,if=virtio,cache=unsafe" -netdev "tap,id=uplink,ifname=node$1,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=uplink,mac=02:00:00:00:00:1$1,romfile=" \
        -serial "file:$work/$1.console" -monitor "unix:$work/$1.monitor,server,nowait" >>"$work/servers.log" 2>&1 </dev/null &
    emulator_of[$1]=$!
}

power_off() {
    disconnect "$1"
    kill -KILL "${emulator_of[$1]}" || true
    wait "${emulator_of[$1]}" 2>/dev/null || true
    unset "emulator_of[$1]"
}

monitor() { socat - "unix:$work/$1.monitor" <<<"$2" >/dev/null; } # monitor NUMBER COMMAND
has_booted() { [[ $(on "node$1" 'systemctl is-system-running --wait' 2>/dev/null) =~ running|degraded ]]; }
withhold_dhcp() { # withhold_dhcp NUMBER
    nft "table ip late { chain input { type filter hook input priority 0; ether saddr 02:00:00:00:00:1$1 udp dport 67 drop; }; }"
}
resume_dhcp() { nft delete table ip late; }

start_hosts() {
    local n
    start_world
    cp "$guest_image/key" "$work/user-key"
    cp "$guest_image/key.pub" "$work/user-key.pub"
    serve dnsmasq --no-daemon --conf-file= --port=0 --interface=world --no-ping --dhcp-authoritative --dhcp-leasefile="$work/leases" \
        --dhcp-range=192.0.2.0,static,15m --dhcp-option=option:dns-server,192.0.2.1 \
        --dhcp-host='02:00:00:00:00:11,id:*,192.0.2.11' --dhcp-host='02:00:00:00:00:12,id:*,192.0.2.12'
    for n in 1 2; do
        ip tuntap add "node$n" mode tap
        ip link set "node$n" master world up
        qemu-img create -q -f qcow2 -F raw -b "$guest_image/disk" "$work/$n.qcow2"
        power_on $n
    done
    for n in 1 2; do until_ok has_booted $n; done
    on node1 "echo '* $(cat "$work/host-key.pub")' >>.ssh/known_hosts; mkdir release"
    tar -C "$1" -c . | login 1 tar -C release -x
}

end_guests() {
    local status=$? n
    for n in "${!emulator_of[@]}"; do
        [ $status = 0 ] || on "node$n" 'journalctl -u swarm --no-pager -n 40' || tail -n 20 "$work/$n.console"
        power_off "$n"
    done
    finish
}
trap end_guests EXIT
