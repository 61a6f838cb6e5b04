#!/bin/bash
# install-tool.sh FOLDER: packs the built tool, and installs it from that feed alone into FOLDER/tool.
set -euo pipefail
dotnet pack src/Cli/SwarmNet.Tool -c Release --no-build -o "$1/feed" -v q -nologo -nodeReuse:false
cd "$1"
dotnet tool install SwarmNet.Tool --tool-path tool --source "$PWD/feed"
