using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>The deployed services that <c>up --no-recreate</c> leaves out of its deployment. It only scales and starts them.</summary>
internal sealed class KeptServices(Invocation invocation, List<ProjectService> services, ComposeWait wait, TimeSpan? timeout)
{
    public required bool StartsStopped { get; init; }

    public void Start()
    {
        MixedVolumeChoice.Send(invocation, wait.Project.Name);
        foreach (var (key, replicas) in invocation.Flags.List("scale").Select(UpFlags.ParseScale))
        {
            foreach (var service in services.Where(service => service.Key == key))
            {
                ServiceCommands.ScaleOne(invocation, service.Id, replicas);
            }
        }

        ProjectStart.InOrder(invocation, wait, StartsStopped ? services : [], timeout);
    }
}
