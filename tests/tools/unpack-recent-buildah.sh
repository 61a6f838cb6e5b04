#!/usr/bin/env bash
# Unpacks Debian 13's buildah and crun into artifacts/unpacked/buildah, unless they are there.
# The script `bin/buildah` in that folder runs them with their own C library, in a mount namespace where they lie over /usr.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)/artifacts/unpacked/buildah
[ ! -x "$root/bin/buildah" ] || exit 0
"$(dirname "$0")/unpack-debian.sh" trixie "$root" buildah crun golang-github-containers-common libc6 libsubid5
mkdir -p "$root/bin"
cat >"$root/bin/buildah" <<'RUN'
#!/bin/sh
exec unshare --mount sh -c 'mount -t overlay overlay -o "lowerdir=$0/../usr:/usr" /usr && exec /usr/bin/buildah "$@"' "$(dirname "$0")" "$@"
RUN
chmod +x "$root/bin/buildah"
"$root/bin/buildah" --version
