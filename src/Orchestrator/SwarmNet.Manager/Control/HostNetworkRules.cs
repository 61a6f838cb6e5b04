using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>What goes with the host's network (<c>--network host</c>), where a task has no network of its own.</summary>
internal static class HostNetworkRules
{
    public static void Check(StoreView view, ServiceSpec spec)
    {
        var networks = NetworkRules.Attachments(spec);
        if (!networks.Any(attachment => view.Networks.Get(attachment.Target) is { } network && NetworkRules.DriverName(network.Spec) == "host"))
        {
            return;
        }

        if (networks.Count > 1)
        {
            throw Refuse.Invalid("TaskSpec: a service on the host's network cannot be on others too");
        }

        if (networks[0].Aliases.Count > 0)
        {
            throw Refuse.Invalid("TaskSpec: a service on the host's network has no names there: leave the aliases out");
        }

        if (spec.Endpoint?.Ports.FirstOrDefault(port => port.PublishMode == PublishMode.Ingress || port.PublishedPort != port.TargetPort) is { } port)
        {
            throw Refuse.Invalid(
                $"EndpointSpec: port {port.TargetPort} of a service on the host's network is the host's port {port.TargetPort}: publish it as that with mode host, or not at all");
        }

        if (spec.Endpoint?.Ports.FirstOrDefault(port => port.IsScoped) is { } scoped)
        {
            throw Refuse.Invalid($"EndpointSpec: port {scoped.TargetPort} of a service on the host's network cannot be kept to chosen addresses or clients: its program binds it, so tell that");
        }

        if (spec.Task.Container?.Sysctls.Keys.FirstOrDefault(name => name.StartsWith("net.", StringComparison.Ordinal)) is { } sysctl)
        {
            throw Refuse.Invalid($"ContainerSpec: sysctl {sysctl} cannot be set on the host's network: it is the host's own");
        }
    }
}
