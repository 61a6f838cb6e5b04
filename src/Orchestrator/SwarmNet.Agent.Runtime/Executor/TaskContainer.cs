using System.Globalization;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Containers;
using SwarmNet.Grammar.Labels;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Agent.Executor;

/// <summary>What a task's container is made from: the service's specification with its templates expanded, and the swarm's labels.</summary>
internal static class TaskContainer
{
    public const string ServiceLabel = "com.docker.swarm.service.id";
    public const string ServiceNameLabel = "com.docker.swarm.service.name";
    public const string NodeLabel = "com.docker.swarm.node.id";

    /// <summary>The configuration of a container that belongs to the task.</summary>
    /// <exception cref="TemplateException">A template that cannot be expanded.</exception>
    public static ContainerConfig ConfigOf(SwarmTask task, NodeDescription node, DependencyFiles files)
    {
        var templates = new TaskTemplate(task, node);
        var name = TaskTemplate.NameOf(task);
        var spec = task.Spec.Container.Clone();
        spec.Hostname = ReplicaNames.HostnameOf(task) is { Length: > 0 } hostname ? templates.Expand(hostname) : "";
        List<string> environment = [.. Resources(task), .. spec.Env.Select(templates.ExpandVariable)];
        spec.Env.Clear();
        spec.Env.Add(environment);
        foreach (var mount in spec.Mounts)
        {
            (mount.Source, mount.Target) = (templates.Expand(mount.Source), templates.Expand(mount.Target));
            Expand(mount.VolumeOptions?.Labels, templates);
            Expand(mount.VolumeOptions?.DriverConfig?.Options, templates);
        }

        MountSlotVolumes(task, spec);
        foreach (var (label, value) in new[]
        {
            (NodeLabel, task.NodeId),
            (ServiceLabel, task.ServiceId),
            (ServiceNameLabel, task.ServiceAnnotations?.Name ?? ""),
            ("com.docker.swarm.task", ""),
            ("com.docker.swarm.task.id", task.Id),
            ("com.docker.swarm.task.name", name),
        })
        {
            spec.Labels[label] = value;
        }

        if (NetworkSharing.IsOwner(spec))
        {
            // It decides who may join, and roles guard only the service's own label.
            spec.Labels[ReplicaNames.StackLabel] = StackOf(task);
        }

        if (spec.OomScoreAdj == 0 && task.Spec.Resources?.Reservations is { MemoryBytes: > 0 and var reserved })
        {
            spec.OomScoreAdj = OomScore.OfReservation(reserved, node.Resources?.MemoryBytes ?? 0, OomScore.Own);
        }

        // What the container's file has no use for, credentials above all.
        var dependencies = files.PathsOf(task);
        spec.PullOptions = null;
        spec.Secrets.Clear();
        spec.Configs.Clear();
        var access = HostAccess.Of(task.Spec.Container);
        return new ContainerConfig
        {
            Name = name,
            Spec = spec,
            Resources = task.Spec.Resources ?? new ResourceRequirements(),
            LogDriver = task.LogDriver ?? task.Spec.LogDriver ?? new Driver(),
            Owner = task.Id,
            KeptHostname = task.Identity?.Hostname ?? "",
            LayerOwner = task.KeptLayer?.NodeId == task.NodeId ? task.KeptLayer.FirstTaskId : null,
            Files = dependencies,
            Host = new HostOptions
            {
                NetworkMode = HostNetwork.IsOf(task) ? "host" : "default",
                Domainname = KnownLabels.DomainName.TextIn(task.Spec.Container.Labels) ?? "",
                Privileged = access.IsPrivileged,
                Devices = access.Devices,

                // The input of a one-off command ends with that of its client.
                StdinOnce = task.Spec.Container.OpenStdin && KnownLabels.OneOffOf.TextIn(task.ServiceAnnotations?.Labels) is not null,
            },
        };
    }

    public static string StackOf(SwarmTask task) => task.ServiceAnnotations?.Labels.GetValueOrDefault(ReplicaNames.StackLabel) ?? "";

    /// <summary>A task's network as its container sees it.</summary>
    public static Sandbox SandboxOf(SwarmTask task, TaskSandbox sandbox) => new(sandbox.NamespacePath, sandbox.Addresses, sandbox.ResolvConf)
    {
        HostAddress = sandbox.HostAddress,
        Endpoints = EndpointsOf(task, sandbox.OwnAddresses),
        Ports = PortsOf(sandbox.Ports?.Ports),
    };

    /// <summary>A task's endpoints, with the addresses that its node chose, by network id, in place of the manager's.</summary>
    public static IReadOnlyList<ContainerEndpoint> EndpointsOf(SwarmTask task, IReadOnlyDictionary<string, string>? ownAddresses = null) =>
    [
        .. task.Networks.Where(a => IsShown(task, a)).Select(a => new ContainerEndpoint(
            a.Network.Spec.Annotations.Name, a.Network.Id,
            ownAddresses?.GetValueOrDefault(a.Network.Id) is { } own ? [own] : [.. a.Addresses])
        {
            Aliases = [.. a.Aliases],
        }),
    ];

    public static IReadOnlyList<PortBinding> PortsOf(IEnumerable<PortConfig>? ports) =>
        [.. ports?.Select(p =>
            new PortBinding((ushort)p.TargetPort, p.Protocol.ToString().ToLowerInvariant(), "", (ushort)p.PublishedPort)) ?? []];

    /// <summary>A proxy that reads Docker's socket takes any address that it finds, and cannot reach one on the ingress network.</summary>
    private static bool IsShown(SwarmTask task, NetworkAttachment attachment) =>
        NetworkSharing.OwnerOf(task.Spec?.Container) is null && !(attachment.Network.Spec.Ingress && ReplicaNames.IsOfProject(task));

    /// <summary>Names the anonymous volumes that earlier tasks of the slot have written to.</summary>
    private static void MountSlotVolumes(SwarmTask task, ContainerSpec spec)
    {
        foreach (var volume in task.SlotVolumes?.Volumes ?? [])
        {
            var mount = spec.Mounts.FirstOrDefault(one => one.Target.TrimEnd('/') == volume.Path);
            if (mount is null && volume.IsOfImage)
            {
                mount = new Mount { Type = Mount.Types.MountType.Volume, Target = volume.Path };
                spec.Mounts.Add(mount);
            }

            if (mount is not null && SlotVolumeRules.IsAnonymous(mount))
            {
                mount.Source = volume.Name;
            }
        }
    }

    private static void Expand(IDictionary<string, string>? values, TaskTemplate templates)
    {
        foreach (var (name, value) in values?.ToList() ?? [])
        {
            values![name] = templates.Expand(value);
        }
    }

    private static IEnumerable<string> Resources(SwarmTask task) => task.AssignedGenericResources
        .GroupBy(r => r.NamedResourceSpec?.Kind ?? r.DiscreteResourceSpec?.Kind ?? "")
        .Select(g => $"DOCKER_RESOURCE_{g.Key.ToUpperInvariant()}={string.Join(',', g.Select(r => r.NamedResourceSpec?.Value ?? r.DiscreteResourceSpec.Value.ToString(CultureInfo.InvariantCulture)))}");
}
