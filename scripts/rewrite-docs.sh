#!/usr/bin/env bash
# Rewrites the generated reference pages in docs/, and the Grafana dashboard, by running the tests that compare them with the code.
set -eu
cd "$(dirname "$0")/.."
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 SWARMNET_REWRITE=1
rewrite() { dotnet test "tests/SwarmNet.$1.Tests" -c Release -v q -p:RunAnalyzers=false --filter "FullyQualifiedName~$2"; }
rewrite Cli ManualTests.The_generated
rewrite Daemon MetricListTests
rewrite EngineApi ApiReferenceTests.The_generated
rewrite Grammar LabelPageTests
