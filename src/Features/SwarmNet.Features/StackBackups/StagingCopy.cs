using System.Text.RegularExpressions;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Planning;
using SwarmNet.Features.PortScopes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>Turns the objects of an archive into those of another stack, which is stopped and shares no data or traffic. Pure.</summary>
/// <param name="original">The archive's stack.</param>
/// <param name="name">The copy's stack.</param>
/// <param name="owned">The kinds and names of the original's own services, networks, secrets and configs.</param>
internal sealed partial class StagingCopy(string original, string name, IReadOnlySet<(string Kind, string Name)> owned)
{
    private const string ServiceName = "{{.Service.Name}}";

    /// <summary>What the copy lacks of the original.</summary>
    public List<string> Omissions { get; } = [];

    /// <summary>External objects keep their names, except for volumes.</summary>
    public string NameOf(string kind, string old) => kind != "volume" && !owned.Contains((kind, old)) ? old
        : old.StartsWith(original + "_", StringComparison.Ordinal) ? name + old[original.Length..] : $"{name}_{old}";

    public void Relabel(IDictionary<string, string> labels)
    {
        if (labels.ContainsKey(StoreView.StackLabel))
        {
            labels[StoreView.StackLabel] = name;
        }

        string[] naming = [KnownLabels.ProjectGroup.Name, KnownLabels.AcceptFrom.Name, ServiceDependency.Label, KnownLabels.NetworkOf.Name];
        foreach (var label in naming.Where(labels.ContainsKey))
        {
            labels[label] = Word().Replace(
                labels[label], word => word.Value == $"stack:{original}" ? $"stack:{name}" : NameOf("service", word.Value));
        }
    }

    public ServiceSpec Of(ServiceSpec archived)
    {
        var spec = archived.Clone();
        var container = spec.Task.Container;
        spec.Annotations.Name = NameOf("service", spec.Annotations.Name);
        spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true";
        Relabel(spec.Annotations.Labels);
        Relabel(container.Labels);
        container.Secrets.ToList().ForEach(secret => secret.SecretName = NameOf("secret", secret.SecretName));
        container.Configs.ToList().ForEach(config => config.ConfigName = NameOf("config", config.ConfigName));
        RemoveTraffic(spec);
        spec.Task.Networks.ToList().ForEach(network => network.Target = NameOf("network", network.Target));
        SeparateStorage(spec, archived.Annotations.Name);
        return spec;
    }

    [GeneratedRegex(@"(stack:)?[\w-]+")]
    private static partial Regex Word();

    /// <summary>Even a stopped service holds its ports, and proxies read its labels.</summary>
    private void RemoveTraffic(ServiceSpec spec)
    {
        var container = spec.Task.Container;
        if (container.Labels.Remove(KnownLabels.FixedAddress.Name))
        {
            Omissions.Add($"{spec.Annotations.Name} does not have the original's fixed addresses");
        }

        spec.Endpoint?.Ports.Clear();
        spec.Annotations.Labels.Remove(KnownLabels.ContainerName.Name);
        spec.Annotations.Labels.Remove(PortScopesFeature.AllowFromLabel);
        spec.Annotations.Labels.Remove(PortScopesFeature.HostIpLabel);
        foreach (var labels in new[] { spec.Annotations.Labels, container.Labels })
        {
            labels.Keys.Where(ProxyRoutes.IsLabel).ToList().ForEach(label => labels.Remove(label));
        }

        container.Env.Where(ProxyRoutes.IsVariable).ToList().ForEach(variable => container.Env.Remove(variable));
        foreach (var shared in spec.Task.Networks.Where(network => !owned.Contains(("network", network.Target))))
        {
            shared.Aliases.Clear();
        }
    }

    private void SeparateStorage(ServiceSpec spec, string archivedName)
    {
        var container = spec.Task.Container;
        foreach (var mount in container.Mounts.Where(mount => StackMounts.IsOutside(mount) && !mount.Readonly).ToList())
        {
            container.Mounts.Remove(mount);
            Omissions.Add($"{spec.Annotations.Name} does not mount {mount.Source}, to which the original writes");
        }

        var volumes = container.Mounts.Where(mount => mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 });
        foreach (var mount in volumes.Where(mount => !StackMounts.IsOutside(mount)))
        {
            mount.Source = NameOf("volume", mount.Source.Replace(ServiceName, archivedName, StringComparison.Ordinal));
            Relabel(mount.VolumeOptions?.Labels ?? []);
        }

        if (FileSetLabel.Of(spec.Annotations, container) is { Count: > 0 } sets)
        {
            container.Labels[KnownLabels.ProjectFiles.Name] = FileSetLabel.Write(
                sets.Select(set => KeyValuePair.Create(set.Key.StartsWith('/') ? set.Key : NameOf("volume", set.Key), set.Value)));
        }
    }
}
