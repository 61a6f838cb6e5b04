namespace SwarmNet.Compose;

/// <summary>Something that can be deployed, but not quite as it is written.</summary>
/// <param name="Position">Where it stands.</param>
/// <param name="Message">What happens instead.</param>
public sealed record ComposeWarning(SourcePosition Position, string Message)
{
    /// <summary><c>file:line:column: message</c>.</summary>
    public override string ToString() => $"{Position}: {Message}";
}
