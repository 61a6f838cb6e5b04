using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using SwarmNet.Netlink.SockDiag;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>A namespace's connected sockets, which no program sees again. One that asked for no virtual address counts as having got what it asked for.</summary>
/// <param name="ns">The namespace.</param>
/// <param name="maps">What the programs have noted.</param>
/// <param name="maxDescriptors">A client chooses how many it has: so many are looked at in one search, and sockets that were not found then are ended.</param>
internal sealed unsafe class ConnectedSockets(NetworkNamespace ns, SocketMaps maps, int maxDescriptors = 65_536) : IDisposable
{
    /// <summary>Those in which a client may wait for its peer. One that has its peer's FIN reads what is left, and then the end.</summary>
    private const SocketStates Waiting = SocketStates.SynSent | SocketStates.Established | SocketStates.FinWait1 | SocketStates.FinWait2;

    private readonly SockDiagSocket _diag = SockDiagSocket.Open(ns);

    /// <summary>Ends these TCP connections, so that their clients do not wait for an answer.</summary>
    public void End(Predicate<Choice> which) =>
        _diag.Destroy(_diag.GetSockets(ProtocolType.Tcp, Waiting, maps.Choices.Descriptor, socket => ChoiceOf(socket) is { } choice && choice.Chosen == Peer.Of(socket.Remote) && which(choice)));

    /// <summary>
    /// Connects these UDP sockets again to what they asked for, through a copy of their process's descriptor. Ending them is the last resort: many a client never connects a second time.
    /// </summary>
    /// <param name="mayBe">Of a socket's remote end: the kernel's list does not tell what a UDP socket asked for.</param>
    /// <param name="which">Of those that were found.</param>
    public void Reconnect(Predicate<Peer> mayBe, Predicate<Choice> which)
    {
        Dictionary<string, SocketEntry> waiting = _diag.GetSockets(ProtocolType.Udp, SocketStates.Established, where: socket => mayBe(Peer.Of(socket.Remote)))
            .DistinctBy(static socket => socket.Inode).ToDictionary(static socket => $"socket:[{socket.Inode}]");
        if (waiting.Count == 0)
        {
            return;
        }

        foreach ((int pid, FileSystemInfo descriptor) in Processes().SelectMany(pid => Descriptors(pid).Select(descriptor => (pid, descriptor))).Take(maxDescriptors))
        {
            if (TargetOf(descriptor) is { } target && waiting.TryGetValue(target, out SocketEntry? socket)
                && TryReconnect(pid, int.Parse(descriptor.Name, CultureInfo.InvariantCulture), socket, which) && waiting.Remove(target) && waiting.Count == 0)
            {
                return;
            }
        }

        _diag.Destroy(waiting.Values);
    }

    public void Dispose() => _diag.Dispose();

    /// <summary>False when the descriptor is not that socket, or it cannot be connected.</summary>
    private static bool TryReconnect(int pid, int number, SocketEntry socket, Predicate<Choice> which)
    {
        using var process = PidFd.TryOpen(pid);
        using FileDescriptor? copy = process?.TryCopyDescriptor(number);
        ulong cookie;
        socklen_t length = sizeof(ulong);
        if (copy is null || getsockopt(copy.Number, SOL_SOCKET, LibCExtras.SO_COOKIE, &cookie, &length) != 0 || cookie != socket.Cookie)
        {
            return false;
        }

        var asked = new SocketAddress(socket.Remote.AddressFamily);
        fixed (byte* address = asked.Buffer.Span)
        {
            length = asked.Size;
            return getpeername(copy.Number, (sockaddr*)address, &length) != 0
                || !which(new Choice(Peer.Of((IPEndPoint)socket.Remote.Create(asked)), Peer.Of(socket.Remote)))
                || connect(copy.Number, (sockaddr*)address, length) == 0;
        }
    }

    /// <summary>Null when it is gone.</summary>
    private static string? TargetOf(FileSystemInfo link)
    {
        try
        {
            return link.LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private FileSystemInfo[] Descriptors(int pid)
    {
        try
        {
            return [.. Directory.EnumerateFileSystemEntries($"/proc/{pid}/fd").Take(maxDescriptors).Select(static path => new FileInfo(path))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private Choice? ChoiceOf(SocketEntry stream) =>
        maps.Streams[StreamChoice.PlaceOf(stream.Cookie)] is var place && place.Owner == stream.Cookie ? place.Choice : MemoryMarshal.TryRead(stream.Storage.Span, out Choice choice) ? choice : null;

    /// <summary>Those in the namespace, and this one, which may have made sockets there.</summary>
    private IEnumerable<int> Processes() => Directory.EnumerateDirectories("/proc")
        .Select(static folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out int pid) ? pid : 0)
        .Where(pid => pid > 0 && TargetOf(new FileInfo($"/proc/{pid}/ns/net")) == $"net:[{ns.Id}]")
        .Append(Environment.ProcessId);
}
