namespace SwarmNet.Engine.Containers;

/// <summary>A further process to run in a container.</summary>
/// <param name="Command">Arguments, the program first.</param>
public sealed record ExecRequest(params IReadOnlyList<string> Command)
{
    /// <summary>Additions to the container's environment, <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>Empty for the container's.</summary>
    public string WorkingFolder { get; init; } = "";

    /// <summary>Empty for the container's; numbers or names.</summary>
    public string User { get; init; } = "";

    /// <summary>It has a terminal.</summary>
    public bool HasTerminal { get; init; }

    /// <summary>The initial size of its terminal, rows and then columns; empty for none.</summary>
    public IReadOnlyList<ushort> ConsoleSize { get; init; } = [];

    /// <summary>Somebody writes to its standard input.</summary>
    public bool HasInput { get; init; }

    /// <summary>Nobody reads what it writes. Without a terminal, it can then go on writing after the engine has ended.</summary>
    public bool DiscardsOutput { get; init; }

    /// <summary>It has every capability, and no AppArmor profile.</summary>
    public bool IsPrivileged { get; init; }
}
