using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Manager;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Access;

/// <summary>Finds out who makes a request, and whether a grant still holds.</summary>
/// <param name="node">This node.</param>
/// <param name="cluster">Null where there is no manager.</param>
/// <param name="time">The clock.</param>
internal sealed class Authenticator(ISwarmNode node, Func<ClusterAccess?> cluster, TimeProvider time)
{
    private const string ReadOnlyHeader = "Swarmnet-Read-Only";
    private const string Scheme = "Bearer";

    // asm-generic/socket.h
    private const int SolSocket = 1;
    private const int SoPeerCred = 17;

    // A manager that is cut off hears of no revocation: so long its streams go on.
    private static readonly TimeSpan s_recheck = TimeSpan.FromSeconds(30);

    public static byte[] DigestOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    /// <summary>Where a request comes from: an address, a manager's tunnel, or <c>uid=N</c> and the process on a socket.</summary>
    /// <returns>Null when the client has closed the connection already.</returns>
    public static (string Origin, int Pid)? PeerOf(HttpContext http)
    {
        if (http.Features.Get<IConnectionSocketFeature>()?.Socket is not { AddressFamily: AddressFamily.Unix } socket)
        {
            return ($"{AccessListener.Plain(http.Connection.RemoteIpAddress ?? IPAddress.None)}", 0);
        }

        // struct ucred: pid, uid, gid.
        Span<uint> credentials = stackalloc uint[3];
        try
        {
            socket.GetRawSocketOption(SolSocket, SoPeerCred, MemoryMarshal.AsBytes(credentials));
        }
        catch (ObjectDisposedException)
        {
            return null;
        }

        return ReachTable.IsTunnelled(http) && credentials[0] == Environment.ProcessId ? ("(manager)", 0) : ($"uid={credentials[1]}", (int)credentials[0]);
    }

    /// <summary>The caller. Takes its headers out of the request, which may go on to a worker. Throws <see cref="ApiException"/>.</summary>
    public async Task<Caller> IdentifyAsync(HttpContext http, string origin)
    {
        var caller = await GrantOfAsync(http) is { } grant
            ? new Caller(grant.Name, grant.Role, grant)
            : new Caller(http.Connection.ClientCertificate?.Subject ?? (http.Connection.RemoteIpAddress is null ? origin : "(anonymous)"), AccessRole.Admin);
        return http.Request.Headers.Remove(ReadOnlyHeader) ? caller with { Role = AccessRole.ReadOnly } : caller;
    }

    /// <summary>Returns when the grant is revoked, has expired or cannot be confirmed, or when <paramref name="cancellationToken"/> ends the wait.</summary>
    public async Task WaitForEndAsync(Grant grant, CancellationToken cancellationToken)
    {
        try
        {
            using var changes = Access().Store.Watch(change => change.Subject is Cluster, capacity: 1);
            while (true)
            {
                var left = Find(grant.Digest.Span, grant.IsCertificate).ExpiresAt?.ToDateTimeOffset() - time.GetUtcNow();
                using var due = new CancellationTokenSource(left < s_recheck ? left.Value.Duration() : s_recheck, time);
                using var waiting = CancellationTokenSource.CreateLinkedTokenSource(due.Token, cancellationToken);
                try
                {
                    await changes.Events.ReadAsync(waiting.Token);
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    await ConfirmAsync(cancellationToken);
                }
            }
        }
        catch (Exception end) when (end is ApiException or ChannelClosedException or OperationCanceledException or ObjectDisposedException)
        {
            // What was waited for.
        }
    }

    private async Task<Grant?> GrantOfAsync(HttpContext http)
    {
        // Other schemes are those of a proxy in front.
        var authorization = http.Request.Headers.Authorization.FirstOrDefault(value => value!.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase));
        http.Request.Headers.Remove("Authorization");
        if (authorization is null && http.Features.Get<AccessListener>() is null)
        {
            return null;
        }

        if (!http.Request.IsHttps && http.Connection.RemoteIpAddress is { } remote && !IPAddress.IsLoopback(AccessListener.Plain(remote)))
        {
            throw new ApiException(401, "this token has crossed a network in clear text: revoke it, and use the next one over TLS (the daemon's access-addr)");
        }

        var digest = authorization is not null ? DigestOf(authorization[Scheme.Length..].Trim())
            : http.Connection.ClientCertificate?.GetCertHash(HashAlgorithmName.SHA256)
                ?? throw new ApiException(401, "this address takes a token or a client certificate: an admin makes one with 'swarm access create'");
        await ConfirmAsync(http.RequestAborted);
        return Find(digest, isCertificate: authorization is null);
    }

    /// <summary>Returns when this manager's store has every revocation that was acknowledged.</summary>
    private Task ConfirmAsync(CancellationToken cancellationToken) => node.Manager switch
    {
        null => Task.CompletedTask,
        { DiskProblem.Length: > 0 } => throw new ApiException(503, "this manager cannot check grants while its disk is full: ask another one, or use its socket"),
        var manager => ConfirmAsync(manager, cancellationToken),
    };

    private static async Task ConfirmAsync(SwarmManager manager, CancellationToken cancellationToken)
    {
        try
        {
            await manager.ConfirmReadAsync(cancellationToken);
        }
        catch (ControlException)
        {
            // Its own sentence names the managers, and the caller may be anybody.
            throw new ApiException(503, "this manager cannot check grants while it reaches no leader: ask another one, or use its socket");
        }
    }

    private Grant Find(ReadOnlySpan<byte> digest, bool isCertificate)
    {
        foreach (var grant in Access().View.Cluster?.Grants ?? [])
        {
            if (grant.IsCertificate == isCertificate && CryptographicOperations.FixedTimeEquals(grant.Digest.Span, digest))
            {
                return grant.ExpiresAt?.ToDateTimeOffset() <= time.GetUtcNow() ? throw new ApiException(401, $"the grant {grant.Name} has expired: ask an admin for a new one") : grant;
            }
        }

        throw new ApiException(401, $"this {(isCertificate ? "certificate" : "token")} is not one of this swarm's, or was revoked: ask an admin for a new one");
    }

    private ClusterAccess Access() => cluster() ?? throw new ApiException(401, "only a running, unlocked manager knows the swarm's grants, and this node is none: ask a manager");
}
