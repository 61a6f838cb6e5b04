using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.WireGuard;

/// <summary>
/// Keeps a second <see cref="PeerMesh"/> from rewriting the tables and rules of the first. It is an abstract Unix socket, whose name
/// belongs to one network namespace and is free again when its process ends.
/// </summary>
internal sealed class HostClaim(Socket? socket) : IDisposable
{
    private static readonly UnixDomainSocketEndPoint _name = new("\0" + PeerMesh.TableName);

    /// <summary>A child that is being started holds its parent's descriptors for a moment.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    /// <exception cref="PeerMeshException">Another mesh is open.</exception>
    public static HostClaim Take(NetworkNamespace? ns)
    {
        Socket socket = Open(ns);
        if (SpinWait.SpinUntil(() => TryBind(socket), _timeout))
        {
            socket.Listen();
            return new HostClaim(socket);
        }

        socket.Dispose();
        return FindOwner(ns) is { } pid
            ? throw new PeerMeshException($"The process {pid} has a WireGuard mesh open on this host: add your ports to that one.")
            : new HostClaim(null);
    }

    public void Dispose() => socket?.Dispose();

    private static Socket Open(NetworkNamespace? ns) =>
        ns?.CreateSocket(AddressFamily.Unix, SocketType.Stream) ?? new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static bool TryBind(Socket socket)
    {
        try
        {
            socket.Bind(_name);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }

    /// <summary>Any user can take the name. That must not keep the host unprotected, so only root and this user count.</summary>
    private static int? FindOwner(NetworkNamespace? ns)
    {
        using Socket client = Open(ns);
        client.SendTimeout = (int)_timeout.TotalMilliseconds;
        try
        {
            client.Connect(_name);
        }
        catch (SocketException)
        {
            return null;
        }

        // struct ucred: pid, uid, gid.
        Span<byte> credentials = stackalloc byte[12];
        client.GetRawSocketOption(LibC.SOL_SOCKET, LibC.SO_PEERCRED, credentials);
        uint user = BitConverter.ToUInt32(credentials[4..]);
        return user == 0 || user == (uint)LibC.geteuid() ? BitConverter.ToInt32(credentials) : null;
    }
}
