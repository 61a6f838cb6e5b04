using SwarmNet.Ca;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Certificates;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>What a cluster specification must be, and which changes of it there can be.</summary>
internal static class ClusterValidator
{
    private const int MaxExternalCas = 8;

    private static readonly TimeSpan s_minHeartbeat = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxHeartbeat = TimeSpan.FromHours(24);

    /// <summary>Checks a new swarm, or the successor of <paramref name="stored"/>.</summary>
    public static void Check(ClusterSpec spec, ClusterSpec? stored = null)
    {
        if (spec.CaConfig?.NodeCertExpiry?.ToTimeSpan() < RootCa.MinNodeValidity)
        {
            throw Refuse.Invalid("minimum certificate expiry time is: 1h0m0s");
        }

        ServiceValidator.CheckNotNegative(spec.Dispatcher?.HeartbeatPeriod, "heartbeat time period cannot be a negative duration");
        if (spec.Dispatcher?.HeartbeatPeriod is { } period && !period.Equals(stored?.Dispatcher?.HeartbeatPeriod)
            && period is not { Seconds: 0, Nanos: 0 } && (period.ToTimeSpan() < s_minHeartbeat || period.ToTimeSpan() > s_maxHeartbeat))
        {
            throw Refuse.Invalid("the heartbeat period must be between 100ms and 24h");
        }

        if (ReachPolicy.Of(spec) is null
            && spec.Annotations.Labels[ReachPolicy.Label] != stored?.Annotations?.Labels.GetValueOrDefault(ReachPolicy.Label))
        {
            throw Refuse.Invalid($"--reach (the swarm's label {ReachPolicy.Label}) must be all, read or none");
        }

        LabelRules.Check(LabelTargets.Swarm, spec.Annotations?.Labels, stored?.Annotations?.Labels);
        if (spec.CaConfig is { } ca)
        {
            if (ca.SigningCaKey.Length > 0 && ca.SigningCaCert.Length == 0)
            {
                throw Refuse.Invalid("if a signing CA key is provided, the signing CA cert must also be provided");
            }

            if (ca.ExternalCas.Count > MaxExternalCas)
            {
                throw Refuse.Invalid($"a swarm has at most {MaxExternalCas} external CAs");
            }

            foreach (var server in ca.ExternalCas)
            {
                CheckExternal(server);
            }
        }
    }

    public static void CheckChange(ClusterSpec before, ClusterSpec after)
    {
        if (after.Annotations?.Name != before.Annotations?.Name)
        {
            throw Refuse.Invalid("modification of cluster name is not allowed");
        }
    }

    private static void CheckExternal(ExternalCA server)
    {
        // Whoever may read the swarm reads the URL.
        if (!Uri.TryCreate(server.Url, UriKind.Absolute, out var url) || url.Scheme != Uri.UriSchemeHttps || url.UserInfo.Length > 0)
        {
            throw Refuse.Invalid("the URL of an external CA must be like https://ca.example.com:8888/api/v1/cfssl/sign, without user or password");
        }

        if (server.Options.Keys.FirstOrDefault(name => name is not (CfsslClient.Profile or CfsslClient.CrossProfile or CfsslClient.Label)) is { } unknown)
        {
            throw Refuse.Invalid($"an external CA has no option {unknown}: there are {CfsslClient.Profile}, {CfsslClient.CrossProfile} and {CfsslClient.Label}");
        }
    }
}
