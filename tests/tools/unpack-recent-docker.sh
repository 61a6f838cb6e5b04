#!/usr/bin/env bash
# Unpacks Docker Engine, containerd and buildx from Debian's unstable suite into artifacts/unpacked/docker, unless they are there.
# The script `dockerd` in that folder runs them.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)/artifacts/unpacked/docker
# Several tests may ask at once.
mkdir -p "$(dirname "$root")"
exec 9>"$root.lock"
flock 9
[ ! -x "$root/dockerd" ] || [ ! -x "$root/usr/libexec/docker/cli-plugins/docker-buildx" ] || exit 0
"$(dirname "$0")/unpack-debian.sh" unstable "$root" docker.io containerd docker-buildx
cd "$root"
usr/sbin/dockerd --version
cat >dockerd <<'RUN'
#!/bin/sh
root=$(dirname "$0")
PATH="$root/usr/sbin:$root/usr/bin:$PATH" exec "$root/usr/sbin/dockerd" "$@"
RUN
chmod +x dockerd
