#!/usr/bin/env bash
# Makes the native `swarm` file, which needs no .NET on its host: artifacts/swarm/swarm, with its debug symbols beside it. About five minutes.
#   scripts/publish.sh [--arm64] [ARGUMENT...]   more arguments for `dotnet publish`, such as --no-build
# With --arm64 it is for machines of that kind, made by a cross compiler on one of x86-64: artifacts/swarm-arm64/swarm.
set -eu
cd "$(dirname "$0")/.."
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
if ! command -v clang >/dev/null && ! command -v gcc >/dev/null || [ ! -e /usr/include/zlib.h ]; then
    scripts/install-packages.sh gcc libc6-dev zlib1g-dev
fi
# test.sh names another folder for its own file, which no release may pick up.
out=${SWARMNET_NATIVE_FOLDER:-artifacts/swarm}
if [ "${1:-}" = --arm64 ]; then
    shift
    out=artifacts/swarm-arm64
    scripts/install-packages.sh clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross
    set -- -r linux-arm64 -p:ObjCopyName=aarch64-linux-gnu-objcopy "$@"
fi
made=$(mktemp -d)
trap 'rm -rf "$made"' EXIT
dotnet publish src/Cli/SwarmNet.Cli.Host -c Release -o "$made" -v q -nologo -p:RunAnalyzers=false "$@"
mkdir -p "$out"
# Whoever runs the old file keeps it, and nobody ever finds half a new one.
rm -f "$out/swarm.dbg"
[ ! -e "$made/swarm.dbg" ] || mv "$made/swarm.dbg" "$out/"
mv "$made/version" "$out/"
cp "$made/swarm" "$out/swarm.new"
mv "$out/swarm.new" "$out/swarm"
