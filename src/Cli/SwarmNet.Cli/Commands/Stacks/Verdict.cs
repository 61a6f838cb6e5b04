namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What one look at a service, or at a slot of it, came to.</summary>
/// <param name="Standing">How it stands.</param>
/// <param name="Text">The same for people.</param>
internal sealed record Verdict(Standing Standing, string Text)
{
    /// <summary>The service's name.</summary>
    public string Name { get; init; } = "";

    /// <summary>It is done, but hardly as it was meant.</summary>
    public bool IsWarning { get; init; }

    /// <summary>A task runs, but not yet for long enough.</summary>
    public bool IsVerifying { get; init; }

    /// <summary>The slot's last task has ended and has no replacement.</summary>
    public bool IsOver { get; init; }
}
