using System.Net.Sockets;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>Somebody who is attached to a container's first process, also before that is started.</summary>
internal sealed class ContainerAttachment : IAttachedProcess
{
    private readonly Container _container;
    private readonly Task<int> _end;
    private readonly SemaphoreSlim _connecting = new(1, 1);
    private ShimClient? _shim;

    public ContainerAttachment(Container container, ContainerLog log)
    {
        _container = container;

        // A task's container has no next start to wait for. Its end is on record before it is told, so the record is read second.
        var (isTask, nextEnd) = (container.Owner.Length > 0, container.NextEnd);
        _end = isTask && container.File is { FinishedAt: not null } ended ? Task.FromResult(ended.ExitCode) : nextEnd;
        Output = log.Follow(isError: false, runsOnce: isTask);
        Error = container.File.Config.Spec.Tty ? null : log.Follow(isError: true, runsOnce: isTask);
        Input = new InputStream(this);
    }

    public int Pid => _container.Process?.Pid ?? 0;

    public Stream Input { get; }

    public Stream Output { get; }

    public Stream? Error { get; }

    public async ValueTask EndInputAsync()
    {
        // Others may still write to a container that was not told otherwise.
        if (_container.File.Config.Host.StdinOnce && await ConnectAsync(CancellationToken.None) is { } shim)
        {
            await shim.EndInputAsync();
        }
    }

    public Task<int> WaitAsync(CancellationToken cancellationToken) => _end.WaitAsync(cancellationToken);

    public void Resize(ushort rows, ushort columns) => Resize(_container, rows, columns);

    /// <summary>Sets the size of a container's terminal; nothing when it does not run.</summary>
    public static void Resize(Container container, ushort rows, ushort columns)
    {
        try
        {
            using var shim = ShimClient.Connect(container.IoFolder);
            shim.Resize(rows, columns);
        }
        catch (Exception e) when (e is SocketException or LinuxException)
        {
            // It has ended.
        }
    }

    public async ValueTask DisposeAsync()
    {
        _shim?.Dispose();
        await Output.DisposeAsync();
        await (Error?.DisposeAsync() ?? ValueTask.CompletedTask);
        _connecting.Dispose();
    }

    /// <summary>The way to its input, once it runs; null when it has ended.</summary>
    private async Task<ShimClient?> ConnectAsync(CancellationToken cancellationToken)
    {
        await _connecting.WaitAsync(cancellationToken);
        try
        {
            while (_shim is null && !_end.IsCompleted)
            {
                if (_container.IsRunning)
                {
                    _shim = ShimClient.Connect(_container.IoFolder);
                }
                else
                {
                    await Task.WhenAny(_end, _container.Start).WaitAsync(cancellationToken);
                }
            }

            return _shim;
        }
        catch (Exception e) when (e is SocketException or LinuxException)
        {
            return null;
        }
        finally
        {
            _connecting.Release();
        }
    }

    private sealed class InputStream(ContainerAttachment owner) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                await (await owner.ConnectAsync(cancellationToken) ?? throw new IOException("The container has ended.")).WriteAsync(buffer, cancellationToken);
            }
            catch (SocketException e)
            {
                throw new IOException("The container has ended.", e);
            }
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
