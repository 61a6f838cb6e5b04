using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The leader's answer to a <see cref="CommitRequest"/> or a restore.</summary>
/// <param name="Number">The new deployment.</param>
/// <param name="RollbackTo">The deployment that a rollback has returned to; otherwise 0.</param>
/// <param name="Steps">What the leader has done with each service.</param>
/// <param name="Notes">Sentences for the user.</param>
internal sealed record DeploymentAnswer(long Number, long RollbackTo, List<StackStep> Steps, List<string> Notes)
{
    public static DeploymentAnswer Of(Json answer) => new(
        answer.Number("Number"),
        answer.Number("RollbackTo"),
        answer.Items("Steps").ConvertAll(step => StackStep.Of(step) with { Kind = "service" }),
        answer.Items("Notes").ConvertAll(note => note.Text()));
}
