namespace SwarmNet.Cli.Client;

/// <summary>The engine answered with an error: an HTTP status of 400 or more.</summary>
/// <param name="status">HTTP status code.</param>
/// <param name="message">The engine's own message, without a prefix.</param>
internal sealed class EngineException(int status, string message) : Exception(message)
{
    public int Status => status;

    public SwarmNet.EngineApi.ErrorCode Code { get; init; }
}
