using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Protocol;
using Api = Docker.DotNet.Models;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>What a project's plan reads of a specification, in the store's types, so that client and leader judge it alike.</summary>
internal static class StoredSpecs
{
    private static readonly Dictionary<string, string> s_none = [];

    public static ServiceSpec Of(Api.ServiceSpec service)
    {
        var spec = WithoutMode(service);
        if (SpecParts.IsGlobal(service))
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
        Endpoint = service.EndpointSpec?.Ports is { Count: > 0 } ports ? new() { Ports = { ports.Select(Of) } } : null,
        Task = new()
        {
            Placement = new() { Constraints = { service.TaskTemplate?.Placement?.Constraints ?? [] } },
            Container = new()
            {
                Image = service.TaskTemplate?.ContainerSpec?.Image ?? "",
                Labels = { service.TaskTemplate?.ContainerSpec?.Labels ?? s_none },
                CapabilityAdd = { service.TaskTemplate?.ContainerSpec?.CapabilityAdd ?? [] },
                Sysctls = { service.TaskTemplate?.ContainerSpec?.Sysctls ?? s_none },
                Mounts = { SpecParts.MountsOf(service).Where(mount => mount.Type is "bind" or "volume").Select(Of) },
            },
        },
    };

    private static PortConfig Of(Api.PortConfig port) => new()
    {
        PublishedPort = port.PublishedPort ?? 0,
        PublishMode = port.PublishMode == "host" ? PublishMode.Host : PublishMode.Ingress,
        Protocol = port.Protocol switch { "udp" => PortProtocol.Udp, "sctp" => PortProtocol.Sctp, _ => PortProtocol.Tcp },
    };

    private static Mount Of(Api.Mount mount) => new()
    {
        Type = mount.Type == "bind" ? Mount.Types.MountType.Bind : Mount.Types.MountType.Volume,
        Source = mount.Source ?? "",
        Target = mount.Target ?? "",
        Readonly = mount.ReadOnly == true,
        VolumeOptions = mount.VolumeOptions is not { } options ? null : new()
        {
            Subpath = options.Subpath ?? "",
            Labels = { options.Labels ?? s_none },
            DriverConfig = options.DriverConfig is { } driver
                ? new() { Name = driver.Name ?? "", Options = { driver.Options ?? s_none } } : null,
        },
    };
}
