using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>A project's services in the swarm, under their names in the files.</summary>
/// <param name="client">A manager.</param>
/// <param name="name">The stack.</param>
/// <param name="files">Null if only the project's name was given.</param>
internal sealed class DeployedProject(EngineClient client, string name, ComposeProject? files)
{
    private List<ProjectService>? _all;

    public string Name => name;

    public ComposeProject? Files => files;

    public ProjectModel Model => field ??= ProjectModel.Of(files);

    /// <summary>The services and the one-off commands, as they were when first asked for or after <see cref="Refresh"/>.</summary>
    public List<ProjectService> All => _all ??= Read();

    public List<ProjectService> Services => All.FindAll(service => !service.IsOneOff);

    /// <summary>As under Compose, a project's name alone needs no files, and then means all its services.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="keys">The services that it names, each of which must exist.</param>
    /// <param name="onlyReads">Leaves out the check that the stack is this folder's.</param>
    public static DeployedProject Open(Invocation invocation, IReadOnlyList<string> keys, bool onlyReads = false)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var given = flags.Text("project-name").OrNull();
        if (given is null || flags.Changed("file"))
        {
            try
            {
                var local = new LocalProject(invocation, options => options with { Services = keys, SkipServiceEnvFiles = true });
                if (!onlyReads)
                {
                    local.CheckChange();
                }

                return new(context.Client, local.Files.Name!, local.Files);
            }
            catch (ComposeException error) when (Directory.Exists(error.Position.File)
                && context.Environment("COMPOSE_PROJECT_NAME") is { Length: > 0 } variable)
            {
                // The error is about the folder, which has no Compose file.
                given = variable;
            }
        }

        var project = new DeployedProject(context.Client, StackLabel.Checked(given), files: null);
        var unknown = keys.FirstOrDefault(key => project.All.Count > 0 && project.WithOneOffs(key).Count == 0);
        return unknown is null ? project : throw new CliException($"no such service: {unknown}");
    }

    /// <summary>The swarm's name of a service of the files.</summary>
    public static string NameOf(string stack, string key) => Grammar.ProjectNames.OfService(stack, key);

    /// <summary>The services in groups, each of which depends only on earlier groups.</summary>
    public static List<List<ProjectService>> InStartOrder(List<ProjectService> services)
    {
        List<List<ProjectService>> groups = [];
        for (var left = services; left.Count > 0; left = [.. left.Except(groups[^1])])
        {
            var names = left.Select(service => service.Name).ToHashSet();
            var free = left.FindAll(service => !service.Dependencies.Any(dependency => names.Contains(dependency.Service)));
            groups.Add(free.Count > 0 ? free : left);
        }

        return groups;
    }

    public void Refresh() => _all = Read();

    /// <summary>The named services that exist. No name means those of the active profiles.</summary>
    public List<ProjectService> Select(IReadOnlyCollection<string> keys)
    {
        var wanted = (keys.Count > 0 ? keys : files?.SelectedServices)?.Select(key => NameOf(name, key)).ToHashSet();
        return Services.FindAll(service => wanted?.Contains(service.Name) != false);
    }

    public List<ProjectService> WithOneOffs(string key) => All.FindAll(service => NameOf(name, service.Key) == NameOf(name, key));

    public List<ProjectService> WithDependencies(List<ProjectService> services)
    {
        List<ProjectService> all = [.. services];
        for (var i = 0; i < all.Count; i++)
        {
            var needed = all[i].Dependencies.Select(dependency => dependency.Service);
            all.AddRange([.. Services.IntersectBy(needed, service => service.Name).Except(all)]);
        }

        return all;
    }

    /// <summary>The state of a task's container; null if it has none, or its node cannot be asked.</summary>
    public State? Inspect(TaskResponse task)
    {
        try
        {
            var id = task.ContainerId;
            return id.Length > 0 ? client.Get<ContainerDetails>($"/containers/{Query.Escape(id)}/json").State : null;
        }
        catch (EngineException)
        {
            return null;
        }
    }

    private List<ProjectService> Read()
    {
        var tasks = client.TasksIn(name).OrderBy(task => task.Created).ToLookup(task => task.ServiceId);
        return [.. client.ServicesIn(name).OrderBy(service => service.Name, StringComparer.Ordinal)
            .Select(service => new ProjectService(KeyOf(service), service, [.. tasks[service.ID]]))];
    }

    private string KeyOf(EngineService service)
    {
        var full = service.Labels.ValueOf(KnownLabels.OneOffOf.Name).OrNull() ?? service.Name;
        return files?.DeclaredServices.FirstOrDefault(key => NameOf(name, key) == full) ?? full.Split(name + "_", 2)[^1];
    }
}
