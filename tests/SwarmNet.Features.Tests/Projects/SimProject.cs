using SwarmNet.Features.Deployments;
using SwarmNet.Features.Tests.Deployments;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Projects;

/// <summary>What <c>swarm up --remove-orphans</c> sends, for a simulated swarm.</summary>
internal static class SimProject
{
    /// <summary>A source that begins with a slash is a host's path. Any other is a volume, which a subpath may follow.</summary>
    public static ServiceSpec Service(string name, params string[] sources)
    {
        var spec = Specs.Replicated(name, 1);
        spec.Annotations.Labels[StoreView.StackLabel] = SimStack.Name;
        spec.Annotations.Labels[KnownLabels.ProjectGroup.Name] = name;
        foreach (var source in sources)
        {
            var parts = source.Split('/', 2);
            var mount = parts[0].Length == 0 ? new Mount { Type = Mount.Types.MountType.Bind, Source = source } : new Mount
            {
                Type = Mount.Types.MountType.Volume,
                Source = parts[0],
                VolumeOptions = new() { Subpath = parts.ElementAtOrDefault(1) ?? "" },
            };
            mount.Target = $"/mount{spec.Task.Container.Mounts.Count}";
            spec.Task.Container.Mounts.Add(mount);
        }

        return spec;
    }

    public static async Task UpAsync(this SimStack stack, params ServiceSpec[] specs)
    {
        var services = specs.Select(spec =>
            new ServiceOrder(spec.Annotations.Name, stack.Find(spec.Annotations.Name)?.Meta.Version.Index ?? 0, spec)).ToList();
        var orphans = stack.State.Services.Select(service => service.Spec.Annotations.Name).Except(services.Select(one => one.Name));
        await stack.SendAsync(new(services, [.. orphans]), stack.Turn());
        stack.Pass(30);
    }
}
