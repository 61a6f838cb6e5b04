using Docker.DotNet.Models;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>How a project's command waits for its services. By default, it waits until they are stable, as a stack's does.</summary>
internal class WaitRules
{
    /// <summary>Whether the command may return before the leader has judged the deployment.</summary>
    public virtual bool ReturnsEarly => false;

    /// <summary>Whether a service has failed that the command does not need. The leader's record then fails, but not the command.</summary>
    public virtual bool ExcusesFailure => false;

    /// <summary>Called before each poll. False ends the wait without a conclusion.</summary>
    public virtual bool Continues() => true;

    /// <summary>A service's verdict for this command.</summary>
    /// <param name="usual">That of <see cref="StackJudge"/>.</param>
    /// <param name="service">The service with its <c>ServiceStatus</c>; null if it is gone.</param>
    /// <param name="tasks">Its tasks that are up to date.</param>
    /// <param name="isChanged">The command has created or updated it.</param>
    public virtual Verdict Judge(Verdict usual, EngineService? service, List<TaskResponse> tasks, bool isChanged) => usual;
}
