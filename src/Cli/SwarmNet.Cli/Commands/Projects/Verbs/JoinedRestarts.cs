using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>restart: true</c> in <c>depends_on</c>: a service restarts with its dependency. Pure.</summary>
internal static class JoinedRestarts
{
    // Compose's label, with entries SERVICE:CONDITION:true. A command without the files reads it.
    private const string Label = "com.docker.compose.depends_on";

    public static void Record(Dictionary<string, DeclaredService> services, StackSpec stack)
    {
        foreach (var (key, service) in services.Where(service => TextOf(service.Value).Length > 0))
        {
            stack.Services.FirstOrDefault(spec => spec.Name == DeployedProject.NameOf(stack.Name, key))?.Labels![Label] = TextOf(service);
        }
    }

    /// <summary>The services that restart with these, directly or through others.</summary>
    public static HashSet<string> Of(DeployedProject project, IEnumerable<string> keys)
    {
        var declared = project.Model.Services;
        var dependants = (
            from service in project.Services
            let text = project.Files is null ? service.Stored.Labels.ValueOf(Label) : TextOf(declared.GetValueOrDefault(service.Key))
            from entry in text.Split(',')
            select (Dependency: entry.Split(':')[0], service.Key)).ToLookup(pair => pair.Dependency, pair => pair.Key);
        HashSet<string> found = [];
        Stack<string> open = new(keys);
        while (open.TryPop(out var key))
        {
            dependants[key].Where(found.Add).ToList().ForEach(open.Push);
        }

        return found;
    }

    private static string TextOf(DeclaredService? service) =>
        string.Join(',', (service?.DependsOn ?? []).Where(one => one.Value.Restart).Select(one => $"{one.Key}:{one.Value.Condition}:true"));
}
