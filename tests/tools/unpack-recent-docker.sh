#!/usr/bin/env bash
# Unpacks Docker Engine, containerd and buildx from Debian's unstable suite into artifacts/unpacked/docker, unless they are there.
# The script `dockerd` in that folder runs them. The machine's package lists and packages stay as they are.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)/artifacts/unpacked/docker
[ ! -x "$root/dockerd" ] || [ ! -x "$root/usr/libexec/docker/cli-plugins/docker-buildx" ] || exit 0
# shellcheck disable=SC2016 # apt's own variable
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || { echo "apt knows no mirror of Debian. Run apt-get update on a Debian machine." >&2; exit 1; }
mkdir -p "$root"/apt/{lists/partial,parts}
cd "$root/apt"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror unstable main" >sources.list
apt=(apt-get -qq -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts="$PWD/parts" -o Dir::State::Lists="$PWD/lists"
    -o Dir::Cache="$PWD" -o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none)
"${apt[@]}" update
"${apt[@]}" download docker.io containerd docker-buildx
for archive in *.deb; do dpkg -x "$archive" "$root"; done
cd "$root"
rm -r apt
usr/sbin/dockerd --version
cat >dockerd <<'RUN'
#!/bin/sh
root=$(dirname "$0")
PATH="$root/usr/sbin:$root/usr/bin:$PATH" exec "$root/usr/sbin/dockerd" "$@"
RUN
chmod +x dockerd
