namespace SwarmNet.EngineApi;

/// <summary>An error with the HTTP status and the text that Docker clients expect.</summary>
public class ApiException(int status, string message) : Exception(message)
{
    /// <summary>HTTP status code.</summary>
    public int Status { get; } = status;

    internal ErrorCode Code { get; init; }
}
