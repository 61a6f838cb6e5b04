using System.Net;
using System.Net.Security;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Ui;

/// <summary>How the page is served.</summary>
/// <param name="Engine">A manager's API. A link has the rights that this gives; a login has those of its own token.</param>
/// <param name="Address">Where browsers connect; port 0 is a free one.</param>
/// <param name="Say">Gets lines for the person who started the server, from any thread.</param>
internal sealed record PageOptions(EngineHost Engine, IPEndPoint Address, Action<string> Say)
{
    /// <summary>With it people sign in by an access token; without it by a one-time link.</summary>
    public SslServerAuthenticationOptions? Tls { get; init; }

    /// <summary>False narrows everybody to the role read-only.</summary>
    public bool MayWrite { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
