#!/usr/bin/env bash
# Makes the client for win-x64: swarm.exe with its own runtime. Wine 8 cannot start a single-file bundle, so that could not be tested.
#   scripts/publish-windows.sh [--no-build] FOLDER    --no-build takes the libraries of the last Release build
set -euo pipefail
options=()
if [ "${1:-}" = --no-build ]; then
    options=(--no-dependencies -p:BuildProjectReferences=false)
    shift
fi
[ $# = 1 ] || { sed -n '2,3s/^# //p' "$0" >&2; exit 2; }
dotnet publish "$(dirname "$0")/../src/Cli/SwarmNet.Tool" -c Release -r win-x64 --self-contained -o "$1" -v q -nologo -nodeReuse:false \
    -p:RunAnalyzers=false "${options[@]}"
rm "$1"/*.pdb
mv "$1/SwarmNet.Tool.exe" "$1/swarm.exe"
