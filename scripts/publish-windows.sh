#!/usr/bin/env bash
# Makes swarm.exe, the client for win-x64, which needs no .NET.
#   scripts/publish-windows.sh [--no-build] FOLDER    --no-build takes the libraries of the last Release build
set -euo pipefail
options=()
if [ "${1:-}" = --no-build ]; then
    options=(--no-dependencies -p:BuildProjectReferences=false)
    shift
fi
[ $# = 1 ] || { sed -n '2,3s/^# //p' "$0" >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
dotnet publish "$(dirname "$0")/../src/Cli/SwarmNet.Tool" -c Release -r win-x64 --self-contained -o "$work" -v q -nologo -nodeReuse:false \
    -p:PublishSingleFile=true -p:RunAnalyzers=false "${options[@]}"
install -D "$work/SwarmNet.Tool.exe" "$1/swarm.exe"
