using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>What a container is made from. It does not change in its life, but for its name, limits and restart policy.</summary>
public sealed record ContainerConfig
{
    /// <summary>Name without a slash, of which there is one in an engine. Empty: the engine finds one.</summary>
    public string Name { get; init; } = "";

    /// <summary>Image, process, mounts and rights, as a service has them. Templates, secrets and configs mean nothing here.</summary>
    [JsonIgnore]
    public ContainerSpec Spec { get; init; } = new();

    /// <summary>Limits of memory and processors.</summary>
    [JsonIgnore]
    public ResourceRequirements Resources { get; init; } = new();

    /// <summary>Log driver and its options; empty for the engine's.</summary>
    [JsonIgnore]
    public Driver LogDriver { get; init; } = new();

    /// <summary>Who starts, stops and removes it, for example a task; empty for a container that people run.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Files of the host that are shown in it, read-only. They must be there when it starts: by path in the container.</summary>
    public IReadOnlyDictionary<string, string> Files { get; init; } = new Dictionary<string, string>();

    /// <summary>What a container of people can have and one of a service cannot.</summary>
    public HostOptions Host { get; init; } = new();

    /// <summary>The host name that the swarm keeps for its task; empty for none, and null in a container of an earlier release.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? KeptHostname { get; init; }

    /// <summary>The owner of the first container that had its writable layer; null if it starts with a layer of its own.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? LayerOwner { get; init; }

    /// <summary>The messages in the container's file.</summary>
    [JsonInclude]
    internal byte[][] Messages
    {
        get => [Spec.ToByteArray(), Resources.ToByteArray(), LogDriver.ToByteArray()];
        init => (Spec, Resources, LogDriver) = value is [var spec, var resources, var driver]
            ? (ContainerSpec.Parser.ParseFrom(spec), ResourceRequirements.Parser.ParseFrom(resources), Driver.Parser.ParseFrom(driver))
            : throw new JsonException("three messages were expected");
    }
}
