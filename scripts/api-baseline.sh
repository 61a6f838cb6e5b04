#!/usr/bin/env bash
# Builds reference assemblies of the packages of an earlier release from the git history, once, into artifacts/api/COMMIT.
#   scripts/api-baseline.sh COMMIT PACKAGE...
#   scripts/api-baseline.sh COMMIT-runnable PACKAGE...    assemblies with method bodies, into a folder of that name
# Exits with 3 if this copy of the repository does not have the commit.
set -euo pipefail
cd "$(dirname "$0")/.."
build=$1
shift
commit=${build%-runnable} out=$PWD/artifacts/api/$build options=()
# Without method bodies, a build takes a fraction of the time.
[ "$build" != "$commit" ] || options=(-p:ProduceOnlyReferenceAssembly=true)
[ "$(cat "$out/packages" 2>/dev/null)" != "$*" ] || exit 0
[ -e .git ] && git cat-file -e "$commit^{commit}" 2>/dev/null || exit 3

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git archive "$commit" src .editorconfig Directory.Build.props Directory.Packages.props | tar x -C "$work"
{
    echo '<Solution>'
    for package; do echo "<Project Path=\"$(find "$work/src" -name "$package.csproj")\" />"; done
    echo '</Solution>'
} >"$work/release.slnx"
dotnet build "$work/release.slnx" -c Release -v q -nologo -m:1 -nodeReuse:false -clp:NoSummary -p:OutDir="$work/built/" \
    "${options[@]}" -p:ProduceReferenceAssembly=false -p:DebugType=none -p:GenerateDocumentationFile=false \
    -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:WarningLevel=0 -p:NuGetAudit=false
rm -rf "$out"
mkdir -p "$out"
for package; do cp "$work/built/$package.dll" "$out/"; done
echo "$*" >"$out/packages"
