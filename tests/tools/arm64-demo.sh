#!/usr/bin/env bash
# Plays demo.sh with the arm64 file in an emulated machine that has Debian's arm64 kernel and programs.
#   tests/tools/arm64-demo.sh FILE     FILE is what `scripts/publish.sh --arm64` made
# The guest has no network and no disk, and sees nothing of this machine. Its console is this script's output. The packages are kept in
# artifacts/unpacked/arm64.
set -eu
[ $# = 1 ] || { sed -n '2,3p' "$0" | sed 's/^# \{0,1\}//'; exit 2; }
file=$(realpath "$1")
cd "$(dirname "$0")/../.."
PATH=$PATH:/usr/sbin:/sbin
scripts/install-packages.sh qemu-system-arm kmod busybox-static
kept=$PWD/artifacts/unpacked/arm64
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# apt gets lists of its own, so that this machine's architectures stay as they are.
fetch() {
    local -x APT_CONFIG=$work/apt.conf
    local kernel
    mkdir -p "$work/lists/partial" "$kept"
    cat >"$APT_CONFIG" <<CONF
APT { Architecture "arm64"; Architectures { "arm64"; }; Sandbox::User "$(id -un)"; };
Dir { State::Lists "$work/lists"; State::status "/dev/null"; Cache "$work"; };
Acquire::Languages "none";
CONF
    apt-get update -qq
    kernel=$(apt-cache depends linux-image-cloud-arm64 | sed -n 's/^ *Depends: \(linux-image-[0-9][^ ]*\).*/\1/p')
    scripts/debian-rootfs.sh "$kept/registry.tar" docker-registry
    scripts/debian-rootfs.sh "$kept/nginx.tar" nginx nginx-common
    scripts/debian-rootfs.sh "$kept/system.tar" "$kernel" bash dash coreutils grep sed tar dpkg kmod libssl3 crun busybox-static curl
}
[ -s "$kept/system.tar" ] || fetch

root=$work/root
mkdir -p "$root"/demo/{scripts,artifacts/swarm} "$root/var/lib/dpkg"
tar -xf "$kept/system.tar" -C "$root"
mv "$root"/boot/vmlinuz-* "$work/kernel"
depmod -b "$root" "$(ls "$root/lib/modules")"
printf 'Package: %s\nStatus: install ok installed\nVersion: 0\nArchitecture: arm64\nMaintainer: none\nDescription: unpacked\n\n' \
    crun busybox-static curl >"$root/var/lib/dpkg/status"
touch "$root"/etc/{hostname,resolv.conf}
echo '127.0.0.1 localhost' >"$root/etc/hosts"
ln -s /run "$root/var/run"
cp demo.sh "$root/demo"
cp scripts/{install-packages,busybox-rootfs}.sh "$root/demo/scripts"
cp "$kept"/{registry,nginx}.tar "$root/demo/artifacts"
cp "$file" "$root/demo/artifacts/swarm/swarm"

cat >"$root/play" <<'PLAY'
#!/bin/bash
export PATH=/usr/sbin:/usr/bin HOME=/root
busybox mount -t proc proc /proc
busybox mount -t sysfs sysfs /sys
busybox mount -t devtmpfs dev /dev
busybox mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir /dev/pts
busybox mount -t devpts devpts /dev/pts
ln -s /proc/self/fd /dev/fd
busybox ip link set lo up
ulimit -n 65536
echo "The guest is $(uname -mr)."
/demo/demo.sh </dev/null 2>&1 | cat
echo "The demo ended with ${PIPESTATUS[0]}."
busybox poweroff -f
PLAY

# crun calls pivot_root, which the kernel refuses on the initial file system. So the system is copied to another one.
mkdir -p "$work"/start/{bin,new}
cp "$root/usr/bin/busybox" "$work/start/bin"
chmod +x "$root/play"
mv "$root" "$work/start"
cat >"$work/start/init" <<'INIT'
#!/bin/busybox sh
/bin/busybox mount -t tmpfs -o size=90%,mode=755 root /new
/bin/busybox cp -a /root/. /new
exec /bin/busybox switch_root /new /play
INIT
chmod +x "$work/start/init"
(cd "$work/start" && find . | busybox cpio -o -H newc 2>/dev/null) >"$work/initrd"

# A Cortex-A72 is the Raspberry Pi 4's processor. With norandmaps, QEMU translates the code of each program only once.
timeout 3000 qemu-system-aarch64 -M virt -cpu cortex-a72 -accel tcg,thread=multi,tb-size=256 -smp 2 -m 3G -nodefaults -no-user-config \
    -display none -no-reboot -serial stdio -kernel "$work/kernel" -initrd "$work/initrd" \
    -append "console=ttyAMA0 quiet loglevel=3 panic=-1 mitigations=off nokaslr norandmaps init_on_alloc=0 cryptomgr.notests" </dev/null |
    sed -u 's/\r$//' | tee "$work/console"
grep -qx 'The demo ended with 0.' "$work/console"
