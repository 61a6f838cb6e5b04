using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.Planning;
using FeatureLevel = SwarmNet.Protocol.FeatureLevel;

namespace SwarmNet.Cli.Client;

/// <summary>
/// What the swarm's leader runs. A daemon that tells its level never follows a leader below the floor, so only other daemons are asked
/// for their nodes.
/// </summary>
/// <param name="daemonLevel">Gives the level in the daemon's answer to <c>/_ping</c>; 0 if that has none.</param>
/// <param name="listNodes">Sends <c>GET /nodes</c>.</param>
internal sealed class LeaderRelease(Func<uint> daemonLevel, Func<List<EngineNode>> listNodes)
{
    // The releases before 0.2.0 show no level, like a Docker Engine, and this as their engine's version.
    private const string EarlyVersion = "0.1.0";

    private List<EngineNode>? _nodes;
    private bool _hasPassed;

    /// <inheritdoc cref="EngineClient.HasDockerLeader"/>
    public bool IsDocker => daemonLevel() == 0 && Leader?.SwarmNet is null && Leader.EngineVersion is not ("" or EarlyVersion);

    private EngineNode? Leader => (_nodes ??= listNodes()).Find(node => node.IsLeader);

    /// <summary>Throws if the route is SwarmNet's own, and the leader is a SwarmNet below the floor.</summary>
    public void CheckBefore(string path)
    {
        if (_hasPassed || !NeedsFloor(path))
        {
            return;
        }

        if (daemonLevel() < FeatureLevel.Floor && VersionBelowFloor() is { } version)
        {
            throw new CliException(FeatureLevel.Refusal("the leader", version));
        }

        _hasPassed = true;
    }

    /// <summary>The routes of <c>doctor</c> are exempt, because operators need it for the upgrade.</summary>
    private static bool NeedsFloor(string path) => path.StartsWith(Call.Prefix, StringComparison.Ordinal)
        ? path != DoctorCalls.Examine.Pattern && path != DoctorCalls.ExamineNetwork.Pattern && path != FloatingCalls.List.Pattern
        : path.StartsWith("/swarm/", StringComparison.Ordinal) && path == PlanCalls.Plan.Pattern;

    private string? VersionBelowFloor()
    {
        try
        {
            if (Leader?.SwarmNet is { } release)
            {
                return release.FeatureLevel < FeatureLevel.Floor ? release.Version : null;
            }

            return Leader.EngineVersion == EarlyVersion ? EarlyVersion : null;
        }
        catch (EngineException)
        {
            // This is a worker, a role that may not list nodes, or a swarm without a leader. The route itself gives the error, if any.
            return null;
        }
    }
}
