using System.Collections.Immutable;
using SwarmNet.Features.Tests.Volumes.Simulation;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

/// <summary>A project as its owner knows it, without asking the leader.</summary>
internal sealed class OwnedProject(string name)
{
    public string Name => name;

    public string HostPath => $"/srv/{name}";

    /// <summary>What each volume should hold.</summary>
    public Dictionary<string, ImmutableList<int>> Volumes { get; } = [];

    /// <summary>The servers that should run.</summary>
    public HashSet<string> Running { get; set; } = [];

    /// <summary>The content of its secret.</summary>
    public string Password { get; set; } = "";

    /// <summary>Each archive, with the servers and the password of its time.</summary>
    public List<(SimArchive Archive, HashSet<string> Running, string Password)> Backups { get; } = [];

    /// <summary>The seed is of a profile, and the tool is only run as a one-off command. One volume's name has no prefix.</summary>
    public ServiceSpec SpecOf(string key, string secretId)
    {
        var spec = SimSwarm.Service($"{name}_{key}", "stay", key switch
        {
            "db" or "seed" => $"{name}_rows",
            "web" => $"uploads-of-{name}",
            _ => $"{name}_{key}",
        });
        spec.Annotations.Labels[StoreView.StackLabel] = name;
        spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = $"{name}_{(key == "seed" ? "db" : key)}";
        var container = spec.Task.Container;
        if (key == "db")
        {
            container.Secrets.Add(new SecretReference { SecretId = secretId, SecretName = $"{name}_key", File = new() { Name = "key" } });
        }
        else if (key == "cache")
        {
            container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = HostPath, Target = "/host" });
        }
        else if (key is "seed" or "tool")
        {
            spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 };
            (spec.Update, spec.Rollback) = (null, null);
            spec.Task.Restart = new() { Condition = RestartPolicy.Types.Condition.RestartOnNone };
        }

        return spec;
    }
}
