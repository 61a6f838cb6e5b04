using System.Globalization;
using System.Text;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Bpf.BpfFields;

namespace SwarmNet.Bpf;

/// <summary>A program that the verifier has accepted. It keeps its maps alive, and does nothing until it is attached.</summary>
public sealed unsafe class BpfProgram : BpfObject
{
    private const int LogSize = 1 << 20;

    private readonly string _name;
    private readonly BpfProgramType _type;
    private readonly BpfAttachType _attachType;

    private BpfProgram(int descriptor, string name, BpfProgramType type, BpfAttachType attachType)
        : base(descriptor) => (_name, _type, _attachType) = (name, type, type == BpfProgramType.Xdp ? BpfAttachType.Xdp : attachType);

    /// <summary>Has the kernel verify and compile a program.</summary>
    /// <param name="type">What it gets and may call.</param>
    /// <param name="code">Its instructions.</param>
    /// <param name="attachType">Where it will be attached; needed for control groups and for tcx.</param>
    /// <param name="name">For tools and errors: at most 15 letters, digits, underscores and dots.</param>
    /// <param name="licence">Some helpers are for programs whose licence the kernel holds compatible with the GPL.</param>
    /// <exception cref="BpfException">It is refused: the message has the verifier's reason and the instruction.</exception>
    public static BpfProgram Load(BpfProgramType type, BpfAssembler code, BpfAttachType attachType = default, string name = "", string licence = "Apache-2.0")
    {
        foreach (BpfObject map in code.Maps)
        {
            ObjectDisposedException.ThrowIf(map.Descriptor.IsClosed, map);
        }

        if (code.Mistakes.Find(type) is { } mistake)
        {
            throw new BpfException($"load program {name}", Errno.EINVAL, mistake);
        }

        ulong[] instructions = code.ToArray();
        using CString licenceText = new(licence);
        fixed (ulong* first = instructions)
        {
            var call = default(BpfCall);
            call.SetName(prog_name, name);
            call.Set(prog_type, (int)type);
            call.Set(expected_attach_type, (int)attachType);
            call.Set(insn_cnt, instructions.Length);
            call.Set(insns, first);
            call.Set(license, licenceText);
            int descriptor = Load(ref call);
            if (descriptor >= 0)
            {
                return new BpfProgram(descriptor, name, type, attachType);
            }

            // The kernel refuses these before its verifier runs, so there is no log.
            Errno errno = LinuxException.LastErrno;
            string? reason = (errno, type, attachType) switch
            {
                (Errno.E2BIG, _, _) when instructions.Length == 0 => "it has no instructions",
                (Errno.EINVAL, BpfProgramType.CgroupSockAddr, BpfAttachType.CgroupInetIngress) =>
                    "give its attach type, such as BpfAttachType.CgroupInet4Connect",
                _ => null,
            };
            throw reason is null ? Explain(ref call, errno, code, name) : new BpfException($"load program {name}", errno, reason);
        }
    }

    /// <summary>Runs it, beside those of others, for the sockets that were made in a control group or below it (Linux 5.7).</summary>
    /// <param name="path">A folder of the version 2 hierarchy; null = its root, which is everybody.</param>
    /// <exception cref="BpfException">There is no such hierarchy, or a program above allows no others (EPERM), or there are 64 already (E2BIG).</exception>
    public BpfLink AttachToCgroup(string? path = null)
    {
        path ??= CgroupHierarchies.Detect().UnifiedMountPoint ?? throw new BpfException($"attach program {_name}", Errno.ENOENT, "no control groups of version 2 are mounted");
        using FileDescriptor group = FileDescriptor.Open(path, LibC.O_RDONLY | LibC.O_DIRECTORY);
        return Attach(group.Number, path);
    }

    /// <summary>Runs it for the packets of an interface: XDP, or tcx (Linux 6.6).</summary>
    /// <param name="index">The interface.</param>
    /// <param name="ns">Its namespace; null = that of this process.</param>
    /// <exception cref="BpfException">The kernel refuses.</exception>
    public BpfLink AttachToInterface(int index, NetworkNamespace? ns = null) =>
        ns is null ? Attach(index, $"interface {index}") : ns.Run(() => Attach(index, $"interface {index} of {ns.Path}"));

    /// <summary>Runs a program for packets once, on a packet of your own: for tests.</summary>
    /// <param name="packet">An Ethernet frame.</param>
    /// <param name="result">The frame as the program has left it.</param>
    /// <returns>What the program returned.</returns>
    public uint Run(ReadOnlySpan<byte> packet, out byte[] result)
    {
        const int Growth = 4096;
        result = new byte[packet.Length + Growth];
        using BorrowedFd program = new(Descriptor);
        var call = default(BpfCall);
        fixed (byte* input = packet, output = result)
        {
            call.Set(test__prog_fd, program);
            call.Set(test__data_in, input);
            call.Set(test__data_size_in, packet.Length);
            call.Set(test__data_out, output);
            call.Set(test__data_size_out, result.Length);
            call.Run(BpfCommand.ProgTestRun, $"run program {_name}");
        }

        result = result[..call.Get(test__data_size_out)];
        return (uint)call.Get(test__retval);
    }

    /// <summary>The verifier gives up when a signal comes, and the runtime sends some.</summary>
    private static int Load(ref BpfCall call)
    {
        const int Attempts = 20;
        for (int attempt = 1; ; attempt++)
        {
            int descriptor = call.Run(BpfCommand.ProgLoad);
            if (descriptor >= 0 || LinuxException.LastErrno != Errno.EAGAIN || attempt == Attempts)
            {
                return descriptor;
            }
        }
    }

    /// <summary>Once more with a log, which would slow down every load.</summary>
    private static BpfException Explain(ref BpfCall call, Errno errno, BpfAssembler code, string name)
    {
        byte[] buffer = new byte[LogSize];
        fixed (byte* address = buffer)
        {
            call.Set(log_level, 1);
            call.Set(log_size, LogSize - 1);
            call.Set(log_buf, address);
            new FileDescriptor(Load(ref call)).Dispose();
        }

        // "12: (61) r1 = *(u32 *)(r0 +0)", then the reason, then statistics.
        string log = Encoding.UTF8.GetString(buffer.AsSpan(0, Array.IndexOf(buffer, (byte)0)));
        string[] lines = [.. log.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => !line.StartsWith("processed ", StringComparison.Ordinal))];
        int last = Array.FindLastIndex(lines, static line => char.IsAsciiDigit(line[0]) && line.Contains(": (", StringComparison.Ordinal));
        string? reason = lines.Length == 0 ? null : lines[Math.Min(last + 1, lines.Length - 1)];
        if (last >= 0 && int.TryParse(lines[last].Split(':')[0], CultureInfo.InvariantCulture, out int instruction))
        {
            reason += $", at instruction {lines[last].Split(';')[0].TrimEnd()}" + (
                code.SourceOf(instruction) is { } source ? $" in {source}"
                : code.LabelBefore(instruction) is { } label ? $" behind the label \"{label}\""
                : "");
        }

        return new BpfException($"load program {name}", errno, reason, log);
    }

    private BpfLink Attach(int target, string where)
    {
        if (_type == BpfProgramType.SchedCls && _attachType is not (BpfAttachType.TcxIngress or BpfAttachType.TcxEgress))
        {
            throw new BpfException($"attach program {_name} to {where}", Errno.EINVAL, "load it as BpfAttachType.TcxIngress or TcxEgress");
        }

        using BorrowedFd program = new(Descriptor);
        var call = default(BpfCall);
        call.Set(link_create__prog_fd, program);
        call.Set(link_create__target_fd, target);
        call.Set(link_create__attach_type, (int)_attachType);
        return new BpfLink(call.Run(BpfCommand.LinkCreate, $"attach program {_name} as {_attachType} to {where}"));
    }
}
