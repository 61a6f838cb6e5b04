using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>A BPF program of type BPF_PROG_TYPE_SCHED_CLS as a filter (tc-bpf(8)). The filter keeps the program loaded.</summary>
public sealed record BpfFilter : TcFilter
{
    private readonly Observed<SafeHandle?> _program;

    /// <summary>Descriptor of the program, owned by the caller and open until the batch is executed. Null as listed; not compared.</summary>
    public SafeHandle? Program { get => _program.Value; init => _program = new(value); }

    /// <summary>As listed: the kernel's number of the program, by which it can be opened; 0 for classic BPF, whose code is in <see cref="TcObject.OtherOptions"/>.</summary>
    public uint ProgramId { get; private init; }

    /// <summary>Free text that tc(8) shows.</summary>
    public string? Name { get; init; }

    /// <summary>The program returns a <see cref="TcVerdict"/>; else a class, -1 for <see cref="TcFilter.Class"/>, or 0 for no match.</summary>
    public bool DirectAction { get; init; } = true;

    /// <summary>Where it runs.</summary>
    public TcOffload Offload { get; init; }

    /// <inheritdoc/>
    public override string Kind => "bpf";

    internal static BpfFilter Read(int link, TcHandle parent, ref AttributePicker options)
    {
        options.Drop(TCA_BPF_TAG);
        return new BpfFilter
        {
            Link = link,
            Parent = parent,
            ProgramId = options.Take<uint>(TCA_BPF_ID) ?? 0,
            Name = options.TakeString(TCA_BPF_NAME),
            DirectAction = ((options.Take<uint>(TCA_BPF_FLAGS) ?? 0) & TCA_BPF_FLAG_ACT_DIRECT) != 0,
            Offload = TakeOffload(ref options, TCA_BPF_FLAGS_GEN),
            Class = TakeClass(ref options, TCA_BPF_CLASSID),
            Actions = TcAction.TakeList(ref options, TCA_BPF_ACT),
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        if (Program is null ? OtherOptions.Count == 0 : Program.IsClosed || Program.IsInvalid)
        {
            throw new ArgumentException("A bpf filter needs the open descriptor of a program; a listed one has only its number.");
        }

        if (DirectAction && Actions.Count > 0)
        {
            throw new ArgumentException("The kernel runs no actions behind a program that gives the verdict itself: set DirectAction to false.");
        }

        writer.PutOptional(TCA_BPF_FD, (int?)Program?.DangerousGetHandle());
        writer.PutOptional(TCA_BPF_NAME, Name);
        writer.PutUnlessZero(TCA_BPF_FLAGS, DirectAction ? TCA_BPF_FLAG_ACT_DIRECT : 0);
        writer.PutUnlessZero(TCA_BPF_FLAGS_GEN, (uint)Offload);
        WriteResult(writer, TCA_BPF_CLASSID, TCA_BPF_ACT);
    }
}
