using SwarmNet.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>A program in its place. It runs until the link is disposed or its process ends; a link that is pinned lasts as long as its pin.</summary>
public sealed class BpfLink : BpfObject
{
    private const int BPF_LINK_TYPE_CGROUP = 3;

    internal BpfLink(int descriptor)
        : base(descriptor) => Descriptor.KeepUntilDisposed();

    /// <summary>The <see cref="BpfObject.Id"/> of its program.</summary>
    public int ProgramId => ReadInfo<int>(8);

    /// <summary>False after <see cref="Detach"/>, whoever called it, and when its control group or interface is gone.</summary>
    public bool IsAttached => (ReadInfo<int>(0) == BPF_LINK_TYPE_CGROUP ? ReadInfo<long>(16) : ReadInfo<int>(16)) != 0;

    /// <summary>Opens the link that is pinned at <paramref name="path"/>; null when nothing is.</summary>
    /// <exception cref="BpfException">It is no link.</exception>
    public static BpfLink? Find(string path) => OpenPin(path, "link") is { } descriptor ? new BpfLink(descriptor) : null;

    /// <summary>Puts another program of the same type in the place, without a moment in which none or both run.</summary>
    /// <exception cref="BpfException">It is of another type, or the link is detached.</exception>
    public void Replace(BpfProgram program)
    {
        using BorrowedFd link = new(Descriptor), next = new(program.Descriptor);
        var call = default(BpfCall);
        call.Set(link_update__link_fd, link);
        call.Set(link_update__new_prog_fd, next);
        call.Run(BpfCommand.LinkUpdate, "replace the program of a link");
    }

    /// <summary>Takes the program out of its place now, whoever else holds the link (Linux 5.9).</summary>
    public void Detach()
    {
        using BorrowedFd link = new(Descriptor);
        var call = default(BpfCall);
        call.Set(link_detach__link_fd, link);
        call.Run(BpfCommand.LinkDetach, "detach a link");
    }
}
