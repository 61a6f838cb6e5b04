using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>A restore waits as a deployment does, but only warns of a failed service that all its dependants can do without.</summary>
/// <param name="services">The stack's services, as the API lists them.</param>
internal sealed class RestoreWait(IEnumerable<EngineService> services) : WaitRules
{
    private readonly HashSet<string> _optional =
    [
        .. services.SelectMany(service => SpecParts.DependenciesOf(service.Spec)).GroupBy(dependency => dependency.Service)
            .Where(dependencies => dependencies.All(dependency => dependency.IsOptional)).Select(dependencies => dependencies.Key),
    ];

    private readonly HashSet<string> _excused = [];

    public override bool ExcusesFailure => _excused.Count > 0;

    public bool IsOptional(string service) => _optional.Contains(service);

    public override Verdict Judge(Verdict usual, EngineService? service, List<TaskResponse> tasks, bool isChanged)
    {
        if (usual.Standing != Standing.Failed || service is null || !IsOptional(usual.Name))
        {
            _excused.Remove(usual.Name);
            return usual;
        }

        _excused.Add(usual.Name);
        return usual with { Standing = Standing.Done, IsWarning = true };
    }
}
