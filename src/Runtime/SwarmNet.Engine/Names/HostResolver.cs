using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns.Linux;
using SwarmNet.Engine.Networks;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Names;

/// <summary>
/// The daemon's side of the resolver. Both have all sockets, views and tables, so either is restored from the other, and questions wait in the sockets meanwhile.
/// A change is in force when its call returns, unless no process can be started: that is tried again every second. Thread-safe.
/// </summary>
internal sealed partial class HostResolver : IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ResolverOptions? _options;
    private readonly ILogger _logger;
    private readonly Timer _timer;
    private readonly Dictionary<string, (SandboxView View, DnsSockets Sockets)> _sandboxes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<ByteString>> _tables = new(StringComparer.Ordinal);

    /// <summary>Tables of which only an earlier daemon has spoken. They go with the last view of them.</summary>
    private readonly HashSet<string> _inherited = new(StringComparer.Ordinal);
    private ResolverLink? _link;
    private ResolverLink? _spawned;
    private string? _failure;
    private bool _isDisposed;

    /// <summary>Takes up the process of an earlier daemon, and replaces it if it is of another version.</summary>
    public HostResolver(ResolverOptions? options, ILogger logger)
    {
        (_options, _logger, _timer) = (options, logger, new Timer(_ => Check()));
        if (options is not null && File.Exists(options.SocketPath))
        {
            Adopt(options);
            Check();
        }
    }

    /// <summary>Is told when the process cannot be started.</summary>
    public Protocol.NodeProblems? Problems { get; init; }

    /// <summary>What is in force for a namespace; null when it is not served.</summary>
    public SandboxView? ViewOf(NetworkNamespace ns)
    {
        lock (_lock)
        {
            return _sandboxes.TryGetValue(Path.GetFullPath(ns.Path), out var served) && served.View.NamespaceId == ns.Id ? served.View : null;
        }
    }

    /// <summary>Lets the process start while the first namespace is being made. It ends after a second unless that has come.</summary>
    public void Prepare()
    {
        lock (_lock)
        {
            try
            {
                if (_link is null && _spawned is null && !_isDisposed)
                {
                    _spawned = ResolverLink.Spawn(_options, _logger);
                    _timer.Change(s_period, Timeout.InfiniteTimeSpan);
                }
            }
            catch (Exception e) when (e is IOException or LinuxException or UnauthorizedAccessException)
            {
                // Show tries again, and reports it.
            }
        }
    }

    /// <summary>Serves a namespace, at the same sockets as long as it lives. The view is this object's from now on.</summary>
    /// <exception cref="IOException">It is new, and no process can be started.</exception>
    public DnsSockets Show(NetworkNamespace ns, SandboxView view)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            (view.Path, view.NamespaceId) = (Path.GetFullPath(ns.Path), ns.Id);
            if (ViewOf(ns) is { } before)
            {
                _sandboxes[view.Path] = _sandboxes[view.Path] with { View = view };
                if (!view.Equals(before))
                {
                    Tell(link => link.Tell(new() { View = view }));
                }

                return _sandboxes[view.Path].Sockets;
            }

            Close(view.Path);
            var sockets = DnsSockets.Open(ns, new IPEndPoint(ContainerResolver.Address, 0));
            _sandboxes.Add(view.Path, (view, sockets));
            _timer.Change(s_period, Timeout.InfiniteTimeSpan);
            Tell(link => Open(link, [(view, sockets)]));
            if (_link is null)
            {
                Close(view.Path);
                throw new IOException($"the resolver process cannot be started: {_failure}");
            }

            return sockets;
        }
    }

    /// <summary>Lets go of a namespace, if it is served. The process ends a second after the last, unless another comes.</summary>
    public void Close(string namespacePath)
    {
        lock (_lock)
        {
            if (_sandboxes.Remove(Path.GetFullPath(namespacePath), out var served))
            {
                served.Sockets.Dispose();
                Tell(link => link.Tell(new() { Close = served.View.Path }));
                _ = _sandboxes.Count == 0 && _timer.Change(s_period, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>What a network's table has, for the one who changes it from now on.</summary>
    public List<ByteString> Claim(string networkId)
    {
        lock (_lock)
        {
            _inherited.Remove(networkId);
            return [.. _tables.GetValueOrDefault(networkId) ?? []];
        }
    }

    /// <summary>Removes entries that are there, and adds some that are not.</summary>
    public void Change(TableChange change)
    {
        lock (_lock)
        {
            var table = _tables[change.NetworkId] = _tables.GetValueOrDefault(change.NetworkId) ?? [];
            table.ExceptWith(change.Removed);
            table.UnionWith(change.Added);
            _ = table.Count == 0 && _tables.Remove(change.NetworkId);
            if (change.Added.Count + change.Removed.Count > 0)
            {
                Tell(link => link.Tell(new() { Table = change }));
            }
        }
    }

    public void Clear(string networkId) => Change(new() { NetworkId = networkId, Removed = { Claim(networkId) } });

    /// <summary>Drops what nobody has taken up and is gone, fetches the process's report, and replaces it if it gives none. Happens every second while there are containers.</summary>
    public void Check()
    {
        lock (_lock)
        {
            _sandboxes.Keys.Where(path => !File.Exists(path)).ToList().ForEach(Close);
            _inherited.Where(id => !_sandboxes.Values.Any(served => served.View.Swarm.Any(network => network.Id == id))).ToList().ForEach(Clear);
            Tell(link => link.Tell(new()));
            if (_sandboxes.Count == 0)
            {
                End();
                return;
            }

            _timer.Change(Protocol.Polling.Delay(s_period, TimeProvider.System), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Lets go of everything; the process goes on.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _timer.Dispose();
            if (_sandboxes.Count == 0)
            {
                End();
            }

            _link?.Dispose();
            _sandboxes.Values.ToList().ForEach(served => served.Sockets.Dispose());
            _sandboxes.Clear();
            (_link, _isDisposed) = (null, true);
        }
    }

    /// <summary>All views before the first socket: they bring names for each other.</summary>
    private static void Open(ResolverLink link, List<(SandboxView View, DnsSockets Sockets)> sandboxes)
    {
        sandboxes.ForEach(served => link.Tell(new() { View = served.View }));
        sandboxes.ForEach(served => link.Tell(new() { Listen = served.View.Path }, served.Sockets.Udp, served.Sockets.Tcp));
    }

    private void Adopt(ResolverOptions options)
    {
        try
        {
            _link = new(ResolverChannel.Connect(options.SocketPath), _logger);
            _link.ReadState((message, descriptors) =>
            {
                if (message.View is { } view)
                {
                    _sandboxes.Add(view.Path, (view, new(descriptors[0], descriptors[1])));
                }
                else if (message.Table is { } table)
                {
                    _tables.Add(table.NetworkId, [.. table.Added]);
                    _inherited.Add(table.NetworkId);
                }
            });
            _link.Tell(new());
            if (_link.Version != options.Version && TryStart() is { } successor)
            {
                _link.Dispose();
                _link = successor;
                LogReplaced();
            }
        }
        catch (IOException)
        {
            // Only its socket's file was left.
            End();
        }
    }

    /// <summary>Of a change that is made here already: a new process gets it with all the rest.</summary>
    private void Tell(Action<ResolverLink> tell)
    {
        try
        {
            if (_link is not null)
            {
                tell(_link);
            }
        }
        catch (IOException e)
        {
            LogLost(e.Message);
            End();
        }

        if (_sandboxes.Count > 0)
        {
            _link ??= TryStart();
        }
    }

    private void End()
    {
        _link?.Kill();

        // It serves nobody, so it ends with its connection.
        _spawned?.Dispose();
        (_link, _spawned) = (null, null);
    }

    private ResolverLink? TryStart()
    {
        try
        {
            (var spawned, _spawned) = (_spawned ?? ResolverLink.Spawn(_options, _logger), null);
            var started = ResolverLink.Start(spawned, _options, link =>
            {
                foreach (var (id, entries) in _tables)
                {
                    link.Tell(new() { Table = new() { NetworkId = id, Added = { entries } } });
                }

                Open(link, [.. _sandboxes.Values]);
            });
            _failure = null;
            Problems?.Set("resolver");
            return started;
        }
        catch (Exception e) when (e is IOException or LinuxException or UnauthorizedAccessException)
        {
            if (_failure is null)
            {
                LogNotStarted(e.Message);
            }

            _failure = e.Message;
            Problems?.Set("resolver", new Protocol.NodeProblem
            {
                Kind = Protocol.NodeProblem.Types.Area.Dns,
                Subject = "the DNS resolver",
                Text = $"its process cannot be started, so containers resolve no names: {e.Message}",
                Remedy = "fix the cause; it is started again by itself",
                AffectsAllTasks = true,
            });
            return null;
        }
    }

    [LoggerMessage(8200, LogLevel.Warning, "Another resolver process is started: {Reason}")]
    private partial void LogLost(string reason);

    [LoggerMessage(8201, LogLevel.Error, "The resolver process cannot be started: {Reason}")]
    private partial void LogNotStarted(string reason);

    [LoggerMessage(8202, LogLevel.Information, "The resolver process of another version is replaced")]
    private partial void LogReplaced();
}
