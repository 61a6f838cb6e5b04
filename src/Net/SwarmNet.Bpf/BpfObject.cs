using System.Runtime.InteropServices;
using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>A map, program or link. The kernel keeps it for as long as a descriptor, a pin or another such object refers to it. Thread-safe.</summary>
public abstract unsafe class BpfObject : IDisposable
{
    private protected BpfObject(int descriptor) => Descriptor = new FileDescriptor(descriptor);

    /// <summary>Owned by this object.</summary>
    public FileDescriptor Descriptor { get; }

    /// <summary>The kernel's number for it among those of its kind, as <c>bpftool</c> shows it.</summary>
    public int Id => ReadInfo<int>(4); // the second member of bpf_map_info, bpf_prog_info and bpf_link_info alike

    /// <summary>Gives it a name in a <see cref="BpfFileSystem"/>, under which it outlives this process. Deleting the file takes the name away.</summary>
    /// <exception cref="BpfException">The name is taken (EEXIST), or is not in such a file system.</exception>
    public void Pin(string path)
    {
        using CString name = new(path);
        using BorrowedFd fd = new(Descriptor);
        var call = default(BpfCall);
        call.Set(pathname, name);
        call.Set(bpf_fd, fd);
        if (call.Run(BpfCommand.ObjPin) < 0)
        {
            Errno errno = LinuxException.LastErrno;
            throw new BpfException($"pin at {path}", errno, errno == Errno.EPERM ? "the folder must be in a BPF file system, and the name must have no dot" : null);
        }
    }

    /// <summary>Closes the descriptor.</summary>
    public virtual void Dispose()
    {
        Descriptor.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>A descriptor of what is pinned there; null = nothing is.</summary>
    /// <param name="path">The pin.</param>
    /// <param name="kind">How the kernel names such a descriptor: "map" or "link".</param>
    private protected static int? OpenPin(string path, string kind)
    {
        using CString name = new(path);
        var call = default(BpfCall);
        call.Set(pathname, name);
        using var pinned = new FileDescriptor(call.Run(BpfCommand.ObjGet));
        if (pinned.IsInvalid)
        {
            return LinuxException.LastErrno is var errno and not Errno.ENOENT ? throw new BpfException($"open {path}", errno) : null;
        }

        return new FileInfo($"/proc/self/fd/{pinned.Number}").LinkTarget?.EndsWith(kind, StringComparison.Ordinal) != false
            ? pinned.Release()
            : throw new BpfException($"open {path}", Errno.EINVAL, $"what is pinned there is no {kind}");
    }

    /// <summary>A member of its <c>struct bpf_…_info</c> that ends within the first 24 bytes, where none has addresses.</summary>
    private protected T ReadInfo<T>(int offset)
        where T : unmanaged
    {
        const int Length = 24;
        ulong* info = stackalloc ulong[Length / sizeof(ulong)] { 0, 0, 0 };
        using BorrowedFd fd = new(Descriptor);
        var call = default(BpfCall);
        call.Set(info__bpf_fd, fd);
        call.Set(info__info_len, Length);
        call.Set(info__info, info);
        call.Run(BpfCommand.ObjGetInfoByFd, "describe an object");
        return MemoryMarshal.Read<T>(new ReadOnlySpan<byte>(info, Length)[offset..]);
    }
}
