using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>Decides which images a deployment builds, and builds them.</summary>
/// <param name="invocation">The command.</param>
/// <param name="project">Its files.</param>
/// <param name="isCompose">Whether an image that exists is built only if that is asked for.</param>
internal sealed class ProjectImages(Invocation invocation, LocalProject project, bool isCompose)
{
    private readonly FlagSet _flags = invocation.Flags;
    private readonly ManagerBuilder _manager = new(invocation.Context, TextWriter.Null, isQuiet: true);
    private readonly Dictionary<string, string> _namedIds = [];

    /// <summary>The stack with only the builds that are due.</summary>
    public StackSpec Choose(StackSpec stack)
    {
        var builds = stack.Builds.Where(IsDue).ToList();
        var unbuilt = stack.Services.Select(service => SpecParts.ContainerOf(service).Image!)
            .Except(builds.Select(build => build.Image));

        // A name that was made up for a build must never be looked up in a registry, where anybody could have taken it.
        var mayPull = !isCompose || _flags.Text("pull") != "never";
        if (unbuilt.FirstOrDefault(image => !(mayPull && project.NamesImage(image)) && _manager.Inspect(image) is null) is { } missing)
        {
            throw new CliException($"no such image: {missing}: run swarm project {(project.NamesImage(missing) ? "pull" : "build")} first");
        }

        NameImageIds(stack);
        return stack with { Builds = builds };
    }

    /// <inheritdoc cref="StackBuilds.Run"/>
    public Dictionary<string, string> Build(StackSpec stack, TextWriter? output)
    {
        var isQuiet = _flags.IsGiven("quiet-build") || _flags.IsGiven("quiet") || ProjectVerb.IsQuiet(invocation);
        var call = ProjectBuild.Call(invocation, isQuiet, pulls: !isCompose && _flags.IsSet("pull"));
        var built = StackBuilds.Run(call, stack, ignoresUmask: !_flags.IsGiven(ProjectChoices.PermissionsFlag), output);
        return built.Concat(_namedIds).ToDictionary();
    }

    /// <summary>Gives each image that the files name by its ID a name, under which the nodes get it as they get a built one.</summary>
    private void NameImageIds(StackSpec stack)
    {
        foreach (var container in stack.Services.Select(SpecParts.ContainerOf))
        {
            if (container.Image is { Length: 64 } id && id.All(char.IsAsciiHexDigitLower))
            {
                container.Image = $"localhost/image:{id}";
                _namedIds[container.Image] = _manager.Inspect(id) is not null ? $"sha256:{id}"
                    : throw new CliException($"no such image: {id}: load it on the manager");
            }
        }
    }

    private bool IsDue(StackBuild build)
    {
        if (_flags.IsGiven("no-build"))
        {
            return false;
        }

        if (_flags.IsGiven("build") || project.Services.Any(service =>
            project.ImageOf(service.Key) == build.Image && service.Value.PullPolicy == "build"))
        {
            return true;
        }

        if (project.NamesImage(build.Image) && !HasSource(build))
        {
            invocation.Error.WriteLine($"Taking the image {build.Image} as it is, because its Dockerfile is not here");
            return false;
        }

        return !isCompose || _manager.Inspect(build.Image) is null;
    }

    private static bool HasSource(StackBuild build) => Directory.Exists(build.Context) && (build.InlineDockerfile is not null
        || (build.Dockerfile is { } file ? [file] : (string[])["Dockerfile", "dockerfile", "Containerfile"])
            .Any(name => Path.Exists(Path.Combine(build.Context, name))));
}
