namespace SwarmNet.Features.Migration;

/// <summary>Docker's state cannot be converted. The message gives the cause and the remedy.</summary>
internal sealed class MigrationException(string message) : Exception(message)
{
    public static MigrationException Damaged(string problem) =>
        new($"Docker's state is damaged: {problem}. Copy the folder again while Docker is stopped, or use that of another manager.");
}
