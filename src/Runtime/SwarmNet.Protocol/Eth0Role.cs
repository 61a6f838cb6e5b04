using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>What a task's interface <c>eth0</c> is connected to. These are the values of <c>swarmnet.eth0</c>. Pure.</summary>
internal static class Eth0Role
{
    /// <summary>Docker's order: the ingress network if the service has a port in the routing mesh.</summary>
    public const string Ingress = "ingress";

    /// <summary>The first of the service's own networks.</summary>
    public const string Network = "network";

    /// <summary>The interface with the default route.</summary>
    public const string Egress = "egress";

    /// <summary>Null if the specification leaves it open.</summary>
    public static string? AskedBy(ContainerSpec? spec) => KnownLabels.Eth0.TextIn(spec?.Labels);

    /// <summary>What the tasks of a service get.</summary>
    public static string Of(ServiceSpec spec)
    {
        var asked = AskedBy(spec.Task?.Container);
        if (asked == Egress || NetworkSharing.IsOwner(spec.Task?.Container))
        {
            return Egress;
        }

        return asked != Network && IsOnIngress(spec) ? Ingress : Network;
    }

    private static bool IsOnIngress(ServiceSpec spec) => spec.Endpoint?.Ports.Any(port => port.PublishMode == PublishMode.Ingress) == true;
}
