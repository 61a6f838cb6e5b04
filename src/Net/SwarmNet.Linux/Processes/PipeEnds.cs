using System.ComponentModel;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>The two ends of a pipe(2), both close-on-exec.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public readonly record struct PipeEnds(FileDescriptor Read, FileDescriptor Write)
{
    /// <summary>Makes a pipe; the caller owns both ends.</summary>
    public static unsafe PipeEnds Create()
    {
        int* fds = stackalloc int[2];
        if (pipe2(fds, O_CLOEXEC) != 0)
        {
            LinuxException.ThrowLast("pipe2");
        }

        return new PipeEnds(new FileDescriptor(fds[0]), new FileDescriptor(fds[1]));
    }
}
