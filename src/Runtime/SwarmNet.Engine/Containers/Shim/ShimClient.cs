using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>The daemon's side of a shim: starts it, and passes on what is for its container.</summary>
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

    /// <summary>Starts a shim, whose own file says which process it is.</summary>
    /// <param name="program">Program and first arguments.</param>
    /// <param name="order">What it is to do.</param>
    /// <param name="withoutScope">Called with the reason when systemd gave the container no scope; it runs all the same.</param>
    /// <param name="hasFile">Completes when that file is there.</param>
    /// <exception cref="IOException">It ended before that; with what it said.</exception>
    public static async Task StartAsync(IReadOnlyList<string> program, ShimOrder order, Action<string> withoutScope, Task hasFile)
    {
        var start = new ProcessStartInfo(program[0], [.. program.Skip(1), .. order.ToArguments()])
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        foreach (var name in start.Environment.Keys.Where(static name => !name.StartsWith("DOTNET_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        using var shim = Programs.Start(start);
        await PlaceAsync(shim, Cgroups.ScopeOf(order.Cgroup), withoutScope);
        await Task.WhenAny(hasFile, shim.WaitForExitAsync());

        // One that finds another shim there leaves without a fault.
        if (!hasFile.IsCompleted && shim.ExitCode != 0)
        {
            var log = Path.Combine(order.Folder, "io", ShimOrder.LogName);
            var said = await shim.StandardError.ReadToEndAsync() + (File.Exists(log) ? await File.ReadAllTextAsync(log) : "");
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"it ended with {shim.ExitCode}: {said.Trim()}"));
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

    private static async Task PlaceAsync(Process shim, string scope, Action<string> withoutScope)
    {
        try
        {
            if (scope.Length > 0)
            {
                await SystemdScope.StartAsync(scope, shim.Id);
            }
        }
        catch (IOException e)
        {
            withoutScope(e.Message);
        }

        try
        {
            shim.StandardInput.Write('\n');
            shim.StandardInput.Close();
        }
        catch (IOException)
        {
            // It has ended, which is noticed in a moment.
        }
    }
}
