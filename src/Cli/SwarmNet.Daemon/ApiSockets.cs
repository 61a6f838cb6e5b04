using System.Runtime.InteropServices;
using SwarmNet.Daemon.Sockets;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Proxies;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon;

/// <summary>
/// The daemon's listening unix sockets: taken over from a <see cref="SocketKeeper"/> or bound anew, and handed to a keeper for the next
/// daemon. Disposing removes those that no keeper holds. Methods throw <see cref="IOException"/>.
/// </summary>
internal sealed class ApiSockets : IDisposable
{
    // The owner that chown(2) leaves as it is.
    private const uint KeepOwner = uint.MaxValue;
    private const UnixFileMode OwnerAndGroup =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    private readonly DaemonOptions _options;
    private readonly List<ListeningSocket> _sockets;
    private List<ListeningSocket> _kept;
    private KeeperChannel? _keeper;

    private ApiSockets(DaemonOptions options)
    {
        _options = options;
        _keeper = KeeperChannel.TryConnect(ControlPath);
        _sockets = _keeper?.ReceiveSockets() ?? [];
        _kept = [.. _sockets];
    }

    /// <summary>By path; valid until this is disposed.</summary>
    public IReadOnlyDictionary<string, SafeHandle> Handles =>
        _sockets.ToDictionary(s => s.Path, SafeHandle (s) => s.Descriptor).Concat(Activated).ToDictionary();

    /// <summary>Those that systemd has bound and keeps, by path.</summary>
    public IReadOnlyDictionary<string, SafeHandle> Activated { get; private set; } = new Dictionary<string, SafeHandle>();

    /// <summary>Null if a folder is in the socket's place, as a bind mount under an earlier release can have made one.</summary>
    public string? ProxyPath => ProxySocket.Beside(_options.Socket) is var path && !Directory.Exists(path) ? path : null;

    // As long as swarm.sock, whose length the options check.
    private string ControlPath => Path.Combine(_options.ExecRoot, "swarm.keep");

    private string TunnelPath => EngineApiServer.TunnelSocketBeside(_options.Socket);

    private IEnumerable<string> Paths =>
        _options.Hosts.Where(host => !host.IsTcp).Select(host => host.EndPoint.ToString()!).Union([_options.Socket, TunnelPath])
            .Union(ProxyPath is null ? [] : [ProxyPath]).Except(Activated.Keys);

    /// <summary>Listens on every configured path, and removes the keeper's sockets that are no longer configured.</summary>
    /// <param name="options">The daemon's.</param>
    /// <param name="group">May use the sockets beside their owner; null for the process's own.</param>
    public static ApiSockets Open(DaemonOptions options, uint? group)
    {
        var sockets = new ApiSockets(options);
        try
        {
            sockets.Activated = SocketActivation.Take(options.ActivatedSockets);
            sockets.Listen(group ?? getegid());
            return sockets;
        }
        catch
        {
            sockets.Dispose();
            throw;
        }
    }

    /// <summary>With the daemon stopped: ends the keeper and removes the sockets, also those that a killed keeper left.</summary>
    public static void Withdraw(DaemonOptions options)
    {
        using var sockets = new ApiSockets(options);
        sockets.DismissKeeper();
        foreach (var path in sockets.Paths.Append(sockets.ControlPath).Where(path => File.Exists(path) && !ListeningSocket.IsServed(path)))
        {
            DockerSocket.Release(DockerSocket.DefaultPath, path);
            File.Delete(path);
        }
    }

    /// <summary>Replaces the keeper with a new one, which runs this daemon's version and has a full hold time.</summary>
    /// <param name="start">Starts a keeper that accepts on the given socket, which is closed here afterwards.</param>
    public async Task KeepAsync(Func<ListeningSocket, Task> start)
    {
        DismissKeeper();
        using var control = ListeningSocket.Bind(ControlPath, SOCK_SEQPACKET);
        _keeper = KeeperChannel.TryConnect(ControlPath);

        // Only this daemon dials the tunnel socket, so nobody would wait there. The others are queued before the keeper exists, which
        // gets them even if this process is killed next.
        var wanted = _sockets.Where(socket => socket.Path != TunnelPath).ToList();
        if (_keeper?.TrySend(wanted) != true)
        {
            throw new IOException($"the sockets cannot be sent to {ControlPath}");
        }

        await start(control);
        _kept = wanted;
    }

    public void Dispose()
    {
        foreach (var socket in _sockets)
        {
            if (!_kept.Contains(socket))
            {
                socket.Unlink();
            }

            socket.Dispose();
        }

        _sockets.Clear();
        _keeper?.Dispose();
    }

    private void Listen(uint group)
    {
        foreach (var obsolete in _sockets.Where(socket => !socket.IsAtPath || !Paths.Contains(socket.Path)).ToList())
        {
            obsolete.Unlink();
            obsolete.Dispose();
            _sockets.Remove(obsolete);
        }

        _sockets.ForEach(socket => socket.Listen());
        foreach (var path in Paths)
        {
            if (!_sockets.Exists(socket => socket.Path == path))
            {
                _sockets.Add(ListeningSocket.IsServed(path)
                    ? throw new IOException($"Another process serves {path}: stop it or use another socket.")
                    : ListeningSocket.Bind(path, SOCK_STREAM));
            }

            FileNodes.ChangeOwner(path, KeepOwner, group);
            File.SetUnixFileMode(path, OwnerAndGroup);
        }
    }

    private void DismissKeeper()
    {
        _keeper?.Dismiss();
        _keeper?.Dispose();
        (_keeper, _kept) = (null, []);
    }
}
