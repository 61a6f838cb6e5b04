#!/usr/bin/env bash
# Installs the Debian or Ubuntu packages named as arguments that are missing. Quiet when all are there. Nothing is ever removed: what cannot be
# installed beside the packages that this machine has is an error. With --list as the first argument, it only prints the missing ones.
set -eu
lists=0
[ "${1:-}" != --list ] || { lists=1; shift; }
has() { # whether a package is there, or its programs are from elsewhere (Docker's own packages instead of docker.io)
    case "$1" in
        docker.io) command -v dockerd && command -v docker ;;
        *) dpkg-query -W -f='${Status}' "$1" 2>/dev/null | grep 'ok installed' ;;
    esac >/dev/null
}
missing=()
for p in "$@"; do has "$p" || missing+=("$p"); done
[ ${#missing[@]} -gt 0 ] || exit 0
[ $lists = 0 ] || { echo "${missing[*]}"; exit 0; }
if [ "$(id -u)" != 0 ]; then
    echo "These packages are missing: ${missing[*]}. Install them as root: apt-get install ${missing[*]}" >&2
    exit 1
fi
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
plan() { apt-get install -s -qq --no-install-recommends "${missing[@]}" 2>&1; }
plan=$(plan) || { flock /var/lib/apt apt-get update -qq && plan=$(plan); } || { echo "$plan" >&2; exit 1; }
removed=$(awk '/^Remv / { print $2 }' <<<"$plan" | paste -sd' ')
if [ -n "$removed" ]; then
    echo "Installing ${missing[*]} would remove $removed from this machine, so it is left to you." >&2
    exit 1
fi
echo "installing ${missing[*]} ..."
# --no-remove: what the plan said then holds now. Lists that are old name files that are gone: then once more with new ones.
# Several tests may call this at once, and a slow mirror can take longer than apt waits for its lock.
install() {
    flock --close /var/lib/dpkg \
        apt-get install -y -qq -o DPkg::Lock::Timeout=300 --no-remove --no-install-recommends "${missing[@]}" >/dev/null
}
install 2>/dev/null || { flock /var/lib/apt apt-get update -qq && install; }
