namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>How a service, or a slot of it, stands in a deploy. A service stands as the highest of its slots.</summary>
internal enum Standing
{
    /// <summary>It is as it should be.</summary>
    Done,

    /// <summary>It has had its chance.</summary>
    Failed,

    /// <summary>It does not get on, but may yet.</summary>
    Stalled,

    /// <summary>It gets on, which may also help others.</summary>
    Moving,
}
