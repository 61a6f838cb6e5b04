using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>What a specification says about <c>network_mode: service:</c>. An owner has the network, and others join it. Pure.</summary>
internal static class NetworkSharing
{
    /// <summary>The name of the service whose network it joins; null if it has its own.</summary>
    public static string? OwnerOf(ContainerSpec? spec) => KnownLabels.NetworkOf.TextIn(spec?.Labels);

    public static bool IsOwner(ContainerSpec? spec) => KnownLabels.SharesNetwork.TextIn(spec?.Labels) == "true";

    /// <summary>Whether it can make a tunnel, routes or firewall rules in its network namespace.</summary>
    public static bool MayChangeNetwork(ContainerSpec spec) => HasNetAdmin(spec) || Adds(spec, "SYS_ADMIN");

    public static bool HasNetAdmin(ContainerSpec spec) =>
        spec.Labels.GetValueOrDefault(HostAccess.PrivilegedLabel, "false") != "false" || Adds(spec, "ALL") || Adds(spec, "NET_ADMIN");

    private static bool Adds(ContainerSpec spec, string capability) =>
        spec.CapabilityAdd.Any(added => added.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal) == capability);
}
