using Google.Protobuf;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>The swarm's specification. The key of its authority is never shown.</summary>
internal static class ClusterSpecJson
{
    private static readonly JsonTable<OrchestrationConfig> s_orchestration = new("OrchestrationConfig")
    {
        { "TaskHistoryRetentionLimit", o => (long?)o.TaskHistoryRetentionLimit, (o, v) => o.TaskHistoryRetentionLimit = v ?? 0 },
    };

    private static readonly JsonTable<RaftConfig> s_raft = new("RaftConfig")
    {
        { "SnapshotInterval", r => r.SnapshotInterval, (r, v) => r.SnapshotInterval = v },
        { "KeepOldSnapshots!", r => r.KeepOldSnapshots, (r, v) => r.KeepOldSnapshots = v },
        { "LogEntriesForSlowFollowers", r => r.LogEntriesForSlowFollowers, (r, v) => r.LogEntriesForSlowFollowers = v },
        { "ElectionTick!", r => r.ElectionTick, (r, v) => r.ElectionTick = v },
        { "HeartbeatTick!", r => r.HeartbeatTick, (r, v) => r.HeartbeatTick = v },
    };

    private static readonly JsonTable<DispatcherConfig> s_dispatcher = new("DispatcherConfig")
    {
        { "HeartbeatPeriod", d => d.HeartbeatPeriod, (d, v) => d.HeartbeatPeriod = v },
    };

    private static readonly JsonTable<ExternalCA> s_externalCa = new("ExternalCA")
    {
        { "Protocol", new("cfssl", "invalid protocol: \"%s\"", empty: "", ignoreCase: true), c => c.Protocol, (c, v) => c.Protocol = v },
        { "URL!", c => c.Url, (c, v) => c.Url = v },
        { "Options", c => c.Options },
        { "CACert!", c => c.CaCert.ToStringUtf8(), (c, v) => c.CaCert = ByteString.CopyFromUtf8(v) },
    };

    private static readonly JsonTable<CAConfig> s_ca = new("CAConfig")
    {
        { "NodeCertExpiry", c => c.NodeCertExpiry, (c, v) => c.NodeCertExpiry = v },
        { "ExternalCAs", s_externalCa, c => c.ExternalCas },
        { "SigningCACert", _ => "", (c, v) => c.SigningCaCert = ByteString.CopyFromUtf8(v) },
        { "SigningCAKey", _ => "", (c, v) => c.SigningCaKey = ByteString.CopyFromUtf8(v) },
        { "ForceRotate", c => c.ForceRotate, (c, v) => c.ForceRotate = v },
    };

    private static readonly JsonTable<TaskDefaults> s_defaults = new("TaskDefaults")
    {
        { "LogDriver", CommonJson.Driver, d => d.LogDriver, (d, v) => d.LogDriver = v },
    };

    private static readonly JsonTable<EncryptionConfig> s_encryption = new("EncryptionConfig")
    {
        { "AutoLockManagers!", e => e.AutoLockManagers, (e, v) => e.AutoLockManagers = v },
    };

    public static readonly JsonTable<ClusterSpec> Table = new()
    {
        { CommonJson.Annotations, s => s.Annotations, (s, v) => s.Annotations = v },
        { "Orchestration!", s_orchestration, s => s.Orchestration, (s, v) => s.Orchestration = v },
        { "Raft!", s_raft, s => s.Raft, (s, v) => s.Raft = v },
        { "Dispatcher!", s_dispatcher, s => s.Dispatcher, (s, v) => s.Dispatcher = v },
        { "CAConfig!", s_ca, s => s.CaConfig, (s, v) => s.CaConfig = v },
        { "TaskDefaults!", s_defaults, s => s.TaskDefaults, (s, v) => s.TaskDefaults = v },
        { "EncryptionConfig!", s_encryption, s => s.EncryptionConfig, (s, v) => s.EncryptionConfig = v },
    };

    /// <summary>The specification of a new swarm when the client says nothing.</summary>
    public static ClusterSpec Defaults() => new()
    {
        Annotations = new() { Name = "default" },
        Orchestration = new() { TaskHistoryRetentionLimit = 5 },
        Raft = new() { SnapshotInterval = 10000, LogEntriesForSlowFollowers = 500, HeartbeatTick = 1, ElectionTick = 10 },
        Dispatcher = new() { HeartbeatPeriod = new() { Seconds = 5 } },
        CaConfig = new() { NodeCertExpiry = new() { Seconds = 2160 * 3600 } },
    };

    /// <summary>
    /// Reads a specification over <paramref name="basis"/>: fields that are zero in the body keep the basis
    /// (moby <c>MergeSwarmSpecToGRPC</c>). An update's basis is empty, so that zero values are stored as given.
    /// </summary>
    public static ClusterSpec Read(GoObject? body, ClusterSpec basis)
    {
        var spec = Table.Read(body ?? default, basis.Clone());
        spec.Orchestration ??= new();
        spec.Raft ??= new();
        spec.Dispatcher ??= new();
        spec.CaConfig ??= new();
        spec.TaskDefaults ??= new();
        spec.EncryptionConfig ??= new();
        return spec;
    }
}
