using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Protocol;
using static SwarmNet.Cli.Commands.Projects.ProjectChoices;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The project that a command line means: its files, its stack's name, and the user's choices.</summary>
internal sealed class LocalProject
{
    private readonly Invocation _invocation;
    private readonly ProjectIdentity _identity;
    private readonly ComposeOptions _options;

    /// <param name="invocation">The command.</param>
    /// <param name="choose">Says what to read of the files.</param>
    public LocalProject(Invocation invocation, Func<ComposeOptions, ComposeOptions> choose)
        : this(invocation, choose(StackFiles.OptionsOf(invocation) with
        {
            Name = invocation.Flags.Text("project-name").OrNull(),
            ProjectDirectory = invocation.Flags.Text("project-directory").OrNull(),
            HasComposeMeaning = true,
        }))
    {
    }

    private LocalProject(Invocation invocation, ComposeOptions options)
    {
        (_invocation, _options) = (invocation, options);
        _identity = new(options.WorkingDirectory, invocation.Context.Environment("PWD"), () => ListProjects(invocation.Context.Client))
        {
            ListRules = stack => TraefikRules.OfDeployed(invocation.Context.Client, stack),
        };
        List<string> opened = [];
        Files = ComposeProject.Load(
            invocation.Flags.List("file"),
            options with { NameOfFolder = _identity.NameOf, ResolveBindSource = _identity.WithoutLink, OpenFile = Open });
        FilesRead = [.. opened.Distinct()];

        Stream? Open(string path)
        {
            opened.Add(path);
            return options.OpenFile(path);
        }
    }

    /// <summary>The absolute paths of the Compose files and the files of variables, including those that were looked for.</summary>
    public List<string> FilesRead { get; }

    public ComposeProject Files { get; }

    public ProjectModel Model => field ??= ProjectModel.Of(Files);

    public Dictionary<string, DeclaredService> Services => Model.Services;

    private HashSet<string> Declared => [.. Files.DeclaredServices.Select(key => DeployedProject.NameOf(Files.Name!, key))];

    /// <summary>Reads the same files again with other options.</summary>
    public LocalProject With(Func<ComposeOptions, ComposeOptions> change) => new(_invocation, change(_options));

    /// <summary>A service's <c>image</c>, or the name that its build gets without one.</summary>
    public string ImageOf(string key) => Services.GetValueOrDefault(key)?.Image ?? BuiltNameOf(key);

    public string BuiltNameOf(string key) => $"{Files.Name}-{key}".ToLowerInvariant();

    public bool NamesImage(string image) => Services.Any(service => service.Value.Image == image);

    /// <summary>Checks that the stack is this project's, and warns in doubt.</summary>
    public ProjectSource Identify(StackSpec stack)
    {
        var checkout = new Checkout(stack.Folder);
        var origin = _identity.OriginOf(
            stack, checkout, [.. _invocation.Flags.List("file"), _invocation.Context.Environment("COMPOSE_FILE") ?? ""]);
        if (_identity.Check(stack, checkout, origin) is { } warning)
        {
            _invocation.Error.WriteLine(warning);
        }

        return new(checkout, origin, Declared);
    }

    /// <summary>As <see cref="Identify"/>, for a command that changes the stack without deploying it.</summary>
    public void CheckChange()
    {
        try
        {
            var services = Declared.Select(name => name[(Files.Name!.Length + 1)..]);
            if (_identity.CheckChange(Files.Name!, Files.Folder, services) is { } warning)
            {
                _invocation.Error.WriteLine(warning);
            }
        }
        catch (EngineException error) when (error.Status == 403)
        {
            // A role that may not list projects is refused again by the change itself.
        }
    }

    public ProjectChoices ChoicesFor(StackSpec stack)
    {
        var flags = _invocation.Flags;
        return new()
        {
            ExistingData = flags.Text(Projects.ExistingData.Flag),
            OldData = flags.IsGiven(OldDataFlag) ? flags.Text(OldDataFlag) : "",
            RemoveAbsent = Paths(flags.List(RemoveFlag), $"--{RemoveFlag}"),
            Send = Paths(flags.List(SendFlag), $"--{SendFlag}"),
            Mirrors = Paths(MirrorPaths(), MirrorKey),
            SendsPermissions = flags.IsGiven(PermissionsFlag),
            Declared = Declared,
            IsPartial = _options.Services.Count > 0,
            ListsAll = flags.IsSet("dry-run"),
        };

        List<string> Paths(IEnumerable<string> given, string source) => [.. given.Select(path => path.Length > 0
            ? ProjectPath.Of(stack.Folder, LocalPath.Full(path, stack.Folder), source)
            : throw new CliException($"{source} has an empty path: write \".\" for the whole project"))];
    }

    private static List<KnownProject> ListProjects(EngineClient client)
    {
        return client.HasDockerLeader ? []
            : [.. client.Call(ProjectCalls.List).Where(one => one.IsDeployed || one.HasVolumes).Select(Read)];

        static KnownProject Read(ListedProject one) => new(
            one.Name, one.Origin.Length > 0 ? ProjectOrigin.Parser.ParseFrom(one.Origin) : null,
            [.. one.Services.Select(name => name.Split(one.Name + "_", 2)[^1])], one.HasVolumes, one.WrittenOutside);
    }

    private IEnumerable<string> MirrorPaths() => Model.Tree[MirrorKey] switch
    {
        null => [],
        JsonArray paths when paths.All(path => path is JsonValue) => paths.Select(path => path!.ToString()),
        _ => throw new CliException($"{MirrorKey} must be a list of the project's paths, such as [./dist]"),
    };
}
