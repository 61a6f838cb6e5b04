using System.Net;

namespace SwarmNet.Daemon;

/// <summary>Decides which addresses a node uses after its host's have changed. Pure.</summary>
/// <param name="host">The host's addresses.</param>
/// <param name="isOwn">Whether the host has an address. That is true for more than the listed ones, such as 127.0.0.2.</param>
internal sealed class AddressFollower(IReadOnlyList<HostAddress> host, Func<IPAddress, bool> isOwn)
{
    /// <summary>The source address of the route to the managers; null when there is none, or it is not to be used yet.</summary>
    public IPAddress? TowardsManager { get; init; }

    /// <summary>The address that the daemon's configuration names. It replaces even a fixed advertised address that is gone.</summary>
    public IPAddress? Configured { get; init; }

    /// <summary>The same instance when nothing changes. An address that is gone and has no replacement stays.</summary>
    public MembershipFile Follow(MembershipFile file)
    {
        file = file.OwnAddresses is null ? Migrate(file) : file;
        var advertised = file.AdvertiseAddress.ToString();
        var after = file.OwnAddresses!.Select(own => Follow(own, own.Address == advertised)).ToList();
        if (after.SequenceEqual(file.OwnAddresses!))
        {
            return file;
        }

        return file with
        {
            ListenAddr = MoveEndPoint(file.ListenAddr),
            AdvertiseAddr = MoveEndPoint(file.AdvertiseAddr),
            DataPathAddr = Move(file.DataPathAddr),
            LocalAddr = Move(file.LocalAddr),
            OwnAddresses = after,
            HasMoved = file.HasMoved || Move(advertised) != advertised,
        };

        string Move(string address) =>
            file.OwnAddresses!.Zip(after).FirstOrDefault(move => move.First.Address == address).Second?.Address ?? address;

        string MoveEndPoint(string text)
        {
            var before = IPEndPoint.Parse(text);
            return new IPEndPoint(IPAddress.Parse(Move(before.Address.ToString())), before.Port).ToString();
        }
    }

    private OwnAddress Follow(OwnAddress own, bool isAdvertised)
    {
        var address = IPAddress.Parse(own.Address);
        if (own.Original is { } original && isOwn(IPAddress.Parse(original)))
        {
            return own with { Address = original, Original = null };
        }

        var isPresent = isOwn(address);
        if (isPresent && own.Original is null)
        {
            return own;
        }

        var onInterface = host.Where(h => own.Choice != AddressChoice.Fixed && h.Interface == own.Interface).Select(h => h.Address)
            .Where(CanReplace).ToList();
        if (onInterface.Count > 0)
        {
            var chosen = onInterface.Find(address.Equals) ?? onInterface.Find(candidate => candidate.Equals(TowardsManager))
                ?? onInterface[0];
            return own with { Address = chosen.ToString(), Original = null };
        }

        IPAddress?[] substitutes = [isAdvertised ? Configured : null, own.Choice == AddressChoice.Automatic ? TowardsManager : null];
        return !isPresent && substitutes.OfType<IPAddress>().FirstOrDefault(CanReplace) is { } substitute
            ? own with { Address = substitute.ToString(), Original = own.Original ?? own.Address }
            : own;

        // A host without a DHCP lease may give itself a link-local address (RFC 3927).
        bool CanReplace(IPAddress other) =>
            other.AddressFamily == address.AddressFamily && !other.IsIPv6LinkLocal && other.GetAddressBytes() is not [169, 254, _, _]
                && isOwn(other);
    }

    /// <summary>
    /// Earlier releases did not record how the addresses were chosen, so each follows the interface that has it now. They also announced
    /// the local address as the tunnel end, even behind NAT. That stays: the other nodes' tunnel guards and firewalls rely on it.
    /// </summary>
    private MembershipFile Migrate(MembershipFile file)
    {
        var (listen, local) = (IPEndPoint.Parse(file.ListenAddr).Address, IPAddress.Parse(file.LocalAddr));
        IPAddress[] addresses =
            [local, .. NodeAddresses.IsUnspecified(listen) ? [] : new[] { listen }, .. new[] { file.AdvertiseAddress }.Where(isOwn)];
        return file with
        {
            DataPathAddr = file.LocalAddr,
            OwnAddresses = [.. addresses.Distinct().Select(address => new OwnAddress(
                address.ToString(),
                HostAddress.InterfaceOf(address, host),
                address.Equals(file.AdvertiseAddress) ? AddressChoice.Automatic : AddressChoice.Interface))],
        };
    }
}
