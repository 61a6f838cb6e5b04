namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>A node is out of reach, or its answer is unusable. Unlike the node's own refusal, the message names the node.</summary>
internal sealed class NoAnswerException(int status, string message) : ApiException(status, message)
{
    /// <summary>The node has answered with JSON of another shape than the call declares.</summary>
    public bool IsMalformed { get; init; }
}
