using System.Text;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>
/// What a shim reads from its daemon: the path of the container's network namespace, perhaps <see cref="Create"/>, and then
/// <see cref="Start"/>. An input that ends before that means that the container is not to start.
/// </summary>
internal sealed unsafe class ShimInput : IDisposable
{
    /// <summary>The container is to be created now, and started later.</summary>
    public const char Create = '\0';

    public const char Start = '\n';

    private readonly FileDescriptor _input = Copy(0);

    // A byte in this pipe tells the daemon that the container has been created.
    private readonly FileDescriptor _error = Copy(2);

    /// <summary>Empty if the daemon has sent none.</summary>
    public string NetworkNamespace { get; private set; } = "";

    /// <summary>Whether the container is created before the word to start it.</summary>
    public bool CreatesAhead { get; private set; }

    /// <summary>Waits until there is something to do; false if the input has ended.</summary>
    public bool AwaitOrder()
    {
        List<byte> path = [];
        int next;
        while ((next = Read()) is not (< 0 or Create or Start))
        {
            path.Add((byte)next);
        }

        (NetworkNamespace, CreatesAhead) = (Encoding.UTF8.GetString([.. path]), next == Create);
        if (!CreatesAhead)
        {
            Dispose();
        }

        return next >= 0;
    }

    /// <summary>Reports that the container has been created, and waits for the word to start it; false if the input has ended.</summary>
    public bool AwaitStart()
    {
        byte created = 0;
        _ = write(_error.Number, &created, 1);
        var isToStart = Read() == Start;
        Dispose();
        return isToStart;
    }

    public void Dispose()
    {
        _input.Dispose();
        _error.Dispose();
    }

    private static FileDescriptor Copy(int number) => new FileDescriptor(fcntl(number, F_DUPFD_CLOEXEC, 3)).OrThrow("copy a descriptor");

    private int Read()
    {
        byte next;
        long count;
        do
        {
            count = read(_input.Number, &next, 1);
        }
        while (count < 0 && LinuxException.LastErrno == Errno.EINTR);
        return count == 1 ? next : -1;
    }
}
