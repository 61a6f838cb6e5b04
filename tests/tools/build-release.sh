#!/usr/bin/env bash
# Builds an earlier release from git history, unless it is there already: artifacts/releases/COMMIT/swarm. It waits for a build that is
# under way.
#   tests/tools/build-release.sh COMMIT
#   tests/tools/build-release.sh COMMIT-unoptimized    compiles sooner, into a folder of that name; of no use to a benchmark
set -euo pipefail
cd "$(dirname "$0")/../.."
build=${1:?usage: tests/tools/build-release.sh COMMIT}
commit=${build%-unoptimized} out=$PWD/artifacts/releases/$build options=()
[ "$build" = "$commit" ] || options=(-p:Optimize=false -p:DebugType=none -p:GenerateDocumentationFile=false)
mkdir -p artifacts/releases
exec 9>"$out.lock"
flock 9
[ ! -x "$out/swarm" ] || exit 0
if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "This clone lacks the release $commit. Fetch the whole history: git fetch --unshallow" >&2
    exit 1
fi
tree=$(mktemp -d)
trap 'rm -rf "$tree" "$out.new"' EXIT
git archive "$commit" | tar x -C "$tree"
echo "building release $commit ..."
# Today's SDK builds it with the runtime that it was released with. Later advisories and warnings must not stop that.
rm "$tree/global.json"
if grep -q '>net10\.0<' "$tree/Directory.Build.props"; then options+=(-p:RuntimeFrameworkVersion=10.0.12); fi
dotnet publish "$tree/src/Cli/SwarmNet.Cli.Host" -c Release -o "$out.new" -v q -nologo -p:RunAnalyzers=false -p:NuGetAudit=false \
    -p:TreatWarningsAsErrors=false -p:WarningLevel=0 "${options[@]}" 9>&-
rm -rf "$out"
mv "$out.new" "$out"
