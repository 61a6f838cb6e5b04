using System.Net;
using System.Net.Sockets;
using SwarmNet.Features.BuildKit.Transport;

namespace SwarmNet.Features.BuildKit;

/// <summary>The BuildKit that a node's builds go to: the one at the configured address, or else its own container.</summary>
internal sealed class BuildKitBackend
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    private readonly EngineApiOptions _options;

    private BuildKitBackend(EngineApiOptions options)
    {
        (_options, Settings) = (options, new BuildKitSettings(options.FeatureSettings));
        if (Settings.Address is null && options is { Containers: { } containers, Puller: { } puller })
        {
            Container = new(containers, puller, Settings.Image, options.Engine.StateFolder, options.Time);
        }
    }

    public BuildKitSettings Settings { get; }

    /// <summary>Null if a setting names an address.</summary>
    public BuildKitContainer? Container { get; }

    /// <summary>What <c>host-gateway</c> stands for in a build; null if that is unknown. buildx takes only one address.</summary>
    public string? HostGateway => _options.HostGatewayAddresses is [var first, ..] ? first.ToString() : Container?.Gateway;

    public bool IsServed => _options is { Containers: not null, Puller: not null } && Settings.IsServed;

    public static BuildKitBackend Of(RouteContext api) => api.Shared.Get(() => new BuildKitBackend(api.Options));

    /// <summary>Starts BuildKit if need be, and connects to it. So a failure has its cause, which a later call would not tell.</summary>
    /// <exception cref="ApiException">It cannot be had.</exception>
    public async Task<Http2Peer> OpenAsync(CancellationToken cancellationToken)
    {
        var first = await ConnectAsync(cancellationToken);
        return new Http2Peer(first, ConnectAsync);
    }

    /// <summary>Connects without starting or replacing anything.</summary>
    public async Task<Http2Peer> OpenRunningAsync(CancellationToken cancellationToken) =>
        new(await (Container?.ConnectRunningAsync(cancellationToken) ?? ConnectAsync(cancellationToken)));

    private async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        if (Settings.Address is not { } address)
        {
            return await Container!.ConnectAsync(cancellationToken);
        }

        var isUnix = address.Scheme == "unix";
        var socket = isUnix ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            EndPoint end = isUnix ? new UnixDomainSocketEndPoint(address.LocalPath) : new DnsEndPoint(address.IdnHost, address.Port);
            await socket.ConnectAsync(end, cancellationToken).AsTask().WaitAsync(s_connectTimeout, _options.Time, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception error)
        {
            socket.Dispose();
            if (error is not (SocketException or TimeoutException))
            {
                throw;
            }

            var cause = isUnix && !Path.Exists(address.LocalPath) ? "there is no such socket" : error.Message;
            throw new ApiException(503, $"BuildKit does not answer at {address.OriginalString}: {cause}. "
                + "Start it, correct the daemon's buildkit-address, or build with DOCKER_BUILDKIT=0");
        }
    }
}
