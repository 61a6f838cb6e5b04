#!/usr/bin/env bash
# Makes the disk, kernel and initrd of a Debian 13 machine that boots with systemd, AppArmor, nftables, sshd and DHCP.
#   guest-disk.sh FOLDER [PACKAGE...]   does nothing if FOLDER has them; root logs in with FOLDER/key
set -euo pipefail
folder=$(realpath -m "$1")
root=$folder/root
shift
"$(dirname "$0")/../../scripts/install-packages.sh" mmdebstrap qemu-system-x86 qemu-utils dnsmasq-base socat openssh-client e2fsprogs
[ ! -e "$folder/disk" ] || exit 0
# shellcheck disable=SC2016 # apt's own variable
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || { echo "apt knows no mirror of Debian. Run apt-get update on a Debian machine." >&2; exit 1; }
mkdir -p "$folder"
mkdir "$root"
trap 'rm -rf --one-file-system "$root"' EXIT

system=(linux-image-amd64 initramfs-tools zstd systemd-sysv systemd-resolved udev dbus kmod e2fsprogs apparmor nftables openssh-server)
dependencies=(adduser buildah ca-certificates crun rsync tzdata)
tools=(curl iproute2 jq procps wireguard-tools)
# An initrd with only the disk's modules is unpacked much sooner by an emulated processor.
# shellcheck disable=SC2016 # expanded by the hook's shell
small_initrd='cd "$1"; mkdir -p etc/initramfs-tools/conf.d usr/share/initramfs-tools/modules.d
    printf "%s\n" MODULES=list FSTYPE=ext4 RESUME=none >etc/initramfs-tools/conf.d/small
    printf "%s\n" virtio_pci virtio_blk ext4 crc32c >usr/share/initramfs-tools/modules.d/small'
unshare --mount mmdebstrap --quiet --mode=root --variant=minbase --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
    --dpkgopt=force-unsafe-io --include="${system[*]} ${dependencies[*]} ${tools[*]} $*" --essential-hook="$small_initrd" \
    trixie "$root" "$mirror"

cd "$root"
rm -f etc/{hostname,apt/sources.list,dpkg/dpkg.cfg.d/99mmdebstrap} var/lib/dbus/machine-id
: >etc/machine-id
ln -sf ../run/systemd/resolve/stub-resolv.conf etc/resolv.conf
echo 'FallbackDNS=' >>etc/systemd/resolved.conf
echo '127.0.0.1 localhost' >etc/hosts
echo '/dev/vda / ext4 errors=remount-ro 0 1' >etc/fstab
printf '%s\n' '[Match]' 'Name=en*' '[Network]' 'DHCP=ipv4' >etc/systemd/network/50-uplink.network
chroot . systemctl -q enable systemd-networkd systemd-networkd-wait-online nftables
chroot . systemctl -q mask {apt-daily,apt-daily-upgrade,dpkg-db-backup,e2scrub_all,fstrim}.timer e2scrub_reap.service

[ -e ../key ] || ssh-keygen -q -t ed25519 -N '' -C guest -f ../key
install -D -m 600 ../key.pub root/.ssh/authorized_keys
install -m 600 ../key root/.ssh/id_ed25519
echo "* $(cat etc/ssh/ssh_host_ed25519_key.pub)" | tee root/.ssh/known_hosts >../known_hosts
echo 'KexAlgorithms curve25519-sha256' >etc/ssh/sshd_config.d/cheap.conf

cp boot/vmlinuz-* ../kernel
cp boot/initrd.img-* ../initrd
mkfs.ext4 -q -F -E lazy_itable_init=0 -d . ../disk.new 8G
mv ../disk.new ../disk
