using SwarmNet.Engine.Containers;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>One process asked for in a container, from its making until nobody asks about it any more.</summary>
internal sealed class ExecSession(
    string id, ContainerRecord container, ExecRequest request, bool hasOutput, bool hasError, string detachKeys)
{
    private int claimed;
    private volatile IAttachedProcess? process;

    public string Id => id;

    /// <summary>The container when the exec was created. The exec cannot be started in a later run.</summary>
    public ContainerRecord Container => container;

    /// <summary>Its process id on the host, also after its end; 0 before its start.</summary>
    public int Pid { get; set; }

    /// <summary>The command as events name it.</summary>
    public string CommandLine => $"{request.Command[0]} {string.Join(' ', request.Command.Skip(1))}";

    public ExecRequest Request => request;

    public bool HasOutput => hasOutput;

    public bool HasError => hasError;

    /// <summary>What leaves its terminal; empty for Docker's own keys.</summary>
    public string DetachKeys => detachKeys;

    /// <summary>The running process; null before and after.</summary>
    public IAttachedProcess? Process
    {
        get => process;
        set => process = value;
    }

    /// <summary>Null until it has ended.</summary>
    public int? ExitCode { get; set; }

    /// <summary>True once it has ended, or could not be started.</summary>
    public bool IsFinished { get; set; }

    /// <summary>True once a client has been told that it has finished.</summary>
    public bool IsReported { get; set; }

    /// <summary>True for the one caller that may start it.</summary>
    public bool TryClaim() => Interlocked.Exchange(ref claimed, 1) == 0;
}
