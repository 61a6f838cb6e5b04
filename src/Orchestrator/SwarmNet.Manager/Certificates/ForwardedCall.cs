using System.Net;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;

namespace SwarmNet.Manager.Certificates;

/// <summary>
/// Who called, also when one manager passes the call on to another: then in a header that only managers of the swarm may send, as
/// <c>cluster;role;node;address:port</c>, the first three empty for a caller without a certificate.
/// </summary>
/// <param name="Caller">The caller's certificate's subject; null without one.</param>
/// <param name="Address">Where the call came from.</param>
internal sealed record ForwardedCall(PeerIdentity? Caller, IPEndPoint Address)
{
    public const string Header = "swarmnet-forwarded";

    /// <summary>Who made a request that came to this manager's port, whatever its headers say.</summary>
    public static ForwardedCall Of(HttpContext http)
    {
        var address = http.Connection.RemoteIpAddress ?? IPAddress.None;
        return new ForwardedCall(
            http.Features.Get<PeerIdentity>(), new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, http.Connection.RemotePort));
    }

    /// <summary>The header's value.</summary>
    public string ToHeader() => $"{Caller?.ClusterId};{Caller?.Role};{Caller?.NodeId};{Address}";

    /// <summary>Reads a header's value; null for a text that is none.</summary>
    public static ForwardedCall? Parse(string? text)
    {
        if (text?.Split(';') is not [var cluster, var role, var node, var address] || !IPEndPoint.TryParse(address, out var endPoint))
        {
            return null;
        }

        return new ForwardedCall(node.Length > 0 ? new PeerIdentity(cluster, role, node) : null, endPoint);
    }
}
