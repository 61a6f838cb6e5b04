#!/usr/bin/env bash
# Unpacks packages of another Debian suite into a folder. The machine's package lists and packages stay as they are.
#   unpack-debian.sh SUITE FOLDER PACKAGE...
set -eu
suite=$1 root=$2
shift 2
# shellcheck disable=SC2016 # apt's own variable
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || { echo "apt knows no mirror of Debian. Run apt-get update on a Debian machine." >&2; exit 1; }
mkdir -p "$root"/apt/{lists/partial,parts}
cd "$root/apt"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >sources.list
apt=(apt-get -qq -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts="$PWD/parts" -o Dir::State::Lists="$PWD/lists"
    -o Dir::Cache="$PWD" -o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none)
"${apt[@]}" update
"${apt[@]}" download "$@"
for archive in *.deb; do dpkg -x "$archive" ..; done
cd ..
rm -r apt
