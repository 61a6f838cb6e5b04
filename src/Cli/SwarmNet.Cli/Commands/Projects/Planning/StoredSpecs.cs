using SwarmNet.Protocol;
using Api = Docker.DotNet.Models;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The part of a specification that a project's plan reads, in the store's types, so that client and leader judge it alike.</summary>
internal static class StoredSpecs
{
    private static readonly Dictionary<string, string> s_none = [];

    public static ServiceSpec Of(Api.ServiceSpec service)
    {
        var spec = WithoutMode(service);
        if (ProjectDraft.IsGlobal(service))
        {
            spec.Global = new();
        }
        else if (service.Mode?.Replicated is { } mode)
        {
            spec.Replicated = new() { Replicas = mode.Replicas ?? 1 };
        }

        return spec;
    }

    private static ServiceSpec WithoutMode(Api.ServiceSpec service) => new()
    {
        Annotations = new() { Name = service.Name, Labels = { service.Labels ?? s_none } },
        Endpoint = new() { Ports = { (service.EndpointSpec?.Ports ?? []).Select(Of) } },
        Task = new()
        {
            Placement = new() { Constraints = { service.TaskTemplate?.Placement?.Constraints ?? [] } },
            Container = new()
            {
                Image = service.TaskTemplate?.ContainerSpec?.Image ?? "",
                Labels = { service.TaskTemplate?.ContainerSpec?.Labels ?? s_none },
                CapabilityAdd = { service.TaskTemplate?.ContainerSpec?.CapabilityAdd ?? [] },
                Mounts = { ProjectDraft.MountsOf(service).Where(mount => mount.Type is "bind" or "volume").Select(Of) },
            },
        },
    };

    private static PortConfig Of(Api.PortConfig port) =>
        new() { PublishMode = port.PublishMode == "host" ? PublishMode.Host : PublishMode.Ingress };

    private static Mount Of(Api.Mount mount) => new()
    {
        Type = mount.Type == "bind" ? Mount.Types.MountType.Bind : Mount.Types.MountType.Volume,
        Source = mount.Source ?? "",
        Target = mount.Target ?? "",
        Readonly = mount.ReadOnly == true,
        VolumeOptions = mount.VolumeOptions is not { } options ? null : new()
        {
            Subpath = options.Subpath ?? "",
            DriverConfig = options.DriverConfig is { } driver
                ? new() { Name = driver.Name ?? "", Options = { driver.Options ?? s_none } } : null,
        },
    };
}
