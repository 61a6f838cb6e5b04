#!/usr/bin/env bash
# unpack-packages.sh NAME PACKAGE...: unpacks Debian or Ubuntu packages, and what they need and this machine lacks, into artifacts/unpacked/NAME unless that is
# there. For servers whose installation would start them or take over /etc/resolv.conf. `artifacts/unpacked/NAME/run PROGRAM...` runs one with its libraries.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)/artifacts/unpacked/$1
shift
[ ! -x "$root/run" ] || exit 0

# Two tests may want the same packages at once.
mkdir -p "$root"
exec 9<"$root"
flock 9
[ ! -x "$root/run" ] || exit 0
export LC_ALL=C
mkdir -p "$root/archives"
cd "$root/archives"
download() {
    local plan
    plan=$(apt-get install -s -qq --reinstall --no-install-recommends "$@") &&
        awk '/^Inst / { print $2 }' <<<"$plan" | xargs apt-get download -qq -o APT::Sandbox::User="$(id -un)"
}
echo "unpacking $* ..." >&2
download "$@" 2>/dev/null || { flock /var/lib/apt apt-get update -qq && download "$@"; }
for archive in *.deb; do dpkg -x "$archive" "$root"; done
cd "$root"
rm -r archives
cat >run <<'RUN'
#!/bin/sh
root=$(dirname "$0") lib=lib/$(uname -m)-linux-gnu
export PATH="$root/usr/sbin:$root/usr/bin:$root/usr/lib/systemd:$root/lib/systemd:$PATH" LD_LIBRARY_PATH="$root/usr/$lib:$root/$lib:$root/usr/$lib/systemd"
exec "$@"
RUN
chmod +x run
