using System.Net.Sockets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>The daemon's side of a shim: passes on what is for its container.</summary>
internal sealed class ShimClient : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Seqpacket, ProtocolType.Unspecified);

    private ShimClient(string ioFolder)
    {
        try
        {
            // The whole path may be too long for a socket's address (unix(7)).
            using var folder = FileDescriptor.Open(ioFolder, O_PATH | O_DIRECTORY);
            _socket.Connect(new UnixDomainSocketEndPoint($"/proc/self/fd/{folder.Number}/{ShimControl.SocketName}"));
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to the shim of a container that runs. Throws <see cref="SocketException"/> or <see cref="LinuxException"/> when there is none.</summary>
    public static ShimClient Connect(string ioFolder) => new(ioFolder);

    /// <summary>Passes on what the container is to read; waits while it does not.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        var packet = new byte[Math.Min(ShimControl.MaxPacketBytes, bytes.Length + 1)];
        packet[0] = ShimControl.Input;
        while (bytes.Length > 0)
        {
            var count = Math.Min(packet.Length - 1, bytes.Length);
            bytes[..count].CopyTo(packet.AsMemory(1));
            await _socket.SendAsync(packet.AsMemory(0, count + 1), cancellationToken);
            bytes = bytes[count..];
        }
    }

    /// <summary>Nobody writes any more.</summary>
    public async ValueTask EndInputAsync() => await _socket.SendAsync(new[] { ShimControl.EndOfInput });

    /// <summary>Sets the size of the terminal.</summary>
    public void Resize(ushort rows, ushort columns)
    {
        var packet = new byte[5];
        packet[0] = ShimControl.Resize;
        BitConverter.TryWriteBytes(packet.AsSpan(1), rows);
        BitConverter.TryWriteBytes(packet.AsSpan(3), columns);
        _socket.Send(packet);
    }

    /// <summary>Sends a deadline and waits for the answer, which the shim of an earlier release never gives.</summary>
    public async Task SetAsync(byte order, long time, CancellationToken cancellationToken)
    {
        byte[] packet = [order, .. BitConverter.GetBytes(time)];
        await _socket.SendAsync(packet, cancellationToken);
        if (await _socket.ReceiveAsync(packet, cancellationToken) == 0)
        {
            throw new SocketException((int)SocketError.ConnectionReset);
        }
    }

    public void Dispose() => _socket.Dispose();
}
