using SwarmNet.Dns;
using SwarmNet.Dns.Linux;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Names;

/// <summary>Answers in all of a host's containers, as one daemon after the other tells it. For one thread, which it blocks.</summary>
internal sealed class ResolverService(ResolverTelemetry telemetry) : IDisposable
{
    /// <summary>No C library waits longer for an answer.</summary>
    private static readonly TimeSpan s_lastAnswers = TimeSpan.FromSeconds(5);

    private readonly NamespaceDnsServer _server = NamespaceDnsServer.Start(new() { IsRecursionAvailable = true, MaxPendingQuestions = 8192, Logger = telemetry });
    private readonly HostNames _names = new();
    private readonly Dictionary<string, (SandboxView View, IDnsHandler Handler)> _views = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DnsListener> _listeners = new(StringComparer.Ordinal);

    public bool IsNeeded => _listeners.Count > 0;

    private Upstreams Upstreams => field ??= new(_names, telemetry);

    /// <summary>Until that daemon is gone.</summary>
    public void Serve(ResolverChannel daemon, string version, params ReadOnlySpan<FileDescriptor> process)
    {
        try
        {
            daemon.Send(new() { Version = version }, process);
            foreach (var table in _names.Tables())
            {
                daemon.Send(new() { Table = table });
            }

            foreach (var (path, listener) in _listeners)
            {
                daemon.Send(new() { View = _views[path].View }, listener.Sockets.Udp, listener.Sockets.Tcp);
            }

            daemon.Send(new());
            while (true)
            {
                var (message, descriptors) = daemon.Receive();
                Apply(message, descriptors);
                daemon.Send(new() { Report = telemetry.Take() });
            }
        }
        catch (IOException)
        {
            daemon.Dispose();
        }
    }

    /// <summary>Without a daemon: lets go of the namespaces that were removed, and of what the last one left half done.</summary>
    public void Prune() => _views.Keys.Where(path => !File.Exists(path) || !_listeners.ContainsKey(path)).ToList().ForEach(Close);

    /// <summary>Leaves the sockets to its successor, and answers what it has taken from them.</summary>
    public void Retire()
    {
        _server.StopReceivingAsync().GetAwaiter().GetResult();
        Thread.Sleep(IsNeeded ? s_lastAnswers : TimeSpan.Zero);
    }

    public void Dispose()
    {
        _server.DisposeAsync().AsTask().GetAwaiter().GetResult();
        Upstreams.Keep([]);
    }

    private void Apply(ResolverMessage message, FileDescriptor[] descriptors)
    {
        switch (message)
        {
            case { Table: { } change }:
                _names.Change(change);
                break;
            case { View: { } view }:
                _views[view.Path] = (view, _names.Show(view.Path, view.Local.Concat(view.Swarm), Upstreams.Of(view), view.Search));
                Upstreams.Keep(_views.Values.Select(one => one.View));
                break;
            case { HasListen: true, Listen: var path }:
                _listeners.Add(path, _server.Listen(new DnsSockets(descriptors[0], descriptors[1]), _views[path].Handler, isOneClient: true));
                break;
            case { HasClose: true }:
                Close(message.Close);
                break;
        }
    }

    private void Close(string path)
    {
        _listeners.Remove(path, out var listener);
        listener?.Dispose();
        _views.Remove(path);
        _names.Close(path);
        Upstreams.Keep(_views.Values.Select(one => one.View));
    }
}
