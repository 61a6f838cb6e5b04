namespace SwarmNet.Compose;

/// <summary>The only error that the content of files causes. Its message is <c>file:line:column: what is wrong, and what would be right</c>.</summary>
public sealed class ComposeException(SourcePosition position, string reason) : Exception(position.File is null ? reason : $"{position}: {reason}")
{
    /// <summary>Where the mistake stands.</summary>
    public SourcePosition Position { get; } = position;

    /// <summary>The message without the position.</summary>
    public string Reason { get; } = reason;
}
