namespace SwarmNet.Features.Builds;

/// <summary>A build that has failed in buildah.</summary>
/// <param name="message">The instruction and the cause.</param>
/// <param name="exitCode">That of a <c>RUN</c>'s command, with which the Docker CLI exits too; null if no command has failed.</param>
internal sealed class StepException(string message, int? exitCode) : ApiException(500, message)
{
    public int? ExitCode { get; } = exitCode;
}
