using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Compose.Conversion;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose;

/// <summary>
/// An application as Compose files describe it (the Compose Specification, and the formats 2 and 3 before it): checked, interpolated and merged,
/// with <c>include</c>, <c>extends</c>, <c>env_file</c> and profiles resolved, paths absolute, and every option in its long form. Immutable.
/// </summary>
public sealed class ComposeProject
{
    private readonly Node _model;
    private readonly ComposeOptions _options;
    private readonly Sources _read;

    private ComposeProject(Node model, Sources sources)
    {
        _model = model;
        _options = sources.Options;
        _read = sources;
        Warnings = sources.Warnings;
        DeclaredServices = [.. sources.AllServices?.Entries.Keys ?? []];
    }

    /// <summary>See <see cref="ComposeOptions.Name"/>; null when nothing names the project.</summary>
    public string? Name => _model["name"]?.Text;

    /// <summary>Where the files' relative paths start.</summary>
    public string Folder => _read.Folder;

    /// <summary>Of reading: variables that are not set, for example.</summary>
    public IReadOnlyList<ComposeWarning> Warnings { get; }

    /// <summary>The names of all services in the files, including those whose profiles are not active.</summary>
    public IReadOnlyList<string> DeclaredServices { get; }

    /// <summary>The active services, or those of them that <see cref="ComposeOptions.Services"/> selects.</summary>
    public IReadOnlyList<string> SelectedServices => [.. (_model["services"]?.Entries.Keys ?? []).Where(_read.IsSelected)];

    /// <summary>The profiles of all services in the files.</summary>
    public IReadOnlyList<string> DeclaredProfiles => _read.DeclaredProfiles;

    private bool IsNormalized { get; init; }

    /// <summary>The project name that Compose makes of a folder's name; empty if it has no usable character.</summary>
    public static string NormalizeName(string name) => ProjectSearch.Normalize(name);

    /// <summary>Reads files, each overriding those before it. One whose name ends in <c>.dab</c> is a bundle of version 0.1.</summary>
    /// <exception cref="ComposeException">A file is missing or wrong.</exception>
    public static ComposeProject Load(IReadOnlyList<string> files, ComposeOptions? options = null)
    {
        if (files.Count == 0 && options?.HasComposeMeaning != true)
        {
            throw new ArgumentOutOfRangeException(nameof(files), "Name at least one file, such as compose.yaml.");
        }

        var sources = new Sources(options ?? new());
        return new ComposeProject(new ProjectLoader(sources).Load(files), sources);
    }

    /// <summary>Reads a text as if it were <c>compose.yaml</c> in the working directory.</summary>
    /// <exception cref="ComposeException">It is wrong, or a file that it names.</exception>
    public static ComposeProject Parse(string yaml, ComposeOptions? options = null)
    {
        options ??= new();
        var path = LocalPath.Full("compose.yaml", options.WorkingDirectory);
        return Load([path], options with { OpenFile = file => file == path ? new MemoryStream(Encoding.UTF8.GetBytes(yaml)) : options.OpenFile(file) });
    }

    /// <summary>A variable's value in the environment or in the project's variable files; null if it is not set.</summary>
    public string? GetVariable(string name) => _read.Variables(name);

    /// <summary>The project as Compose prints it: the selected services, and the objects that they use with their full names.</summary>
    public ComposeProject Normalize() => new(Selection.Normalize(_model, _read.IsSelected), _read) { IsNormalized = true };

    /// <summary>The variables that the files use, by name. Needs <see cref="ComposeOptions.SkipInterpolation"/>.</summary>
    /// <exception cref="ComposeException">A variable's brace is not closed.</exception>
    public IReadOnlyList<ComposeVariable> FindVariables() => _options.SkipInterpolation
        ? [.. Interpolation.VariablesOf(_model, NewSources()).GroupBy(use => use.Name).OrderBy(uses => uses.Key, StringComparer.Ordinal)
            .Select(uses => uses.MaxBy(use => (use.IsRequired, use.DefaultValue.Length > 0, use.PresenceValue.Length > 0))!)]
        : throw new InvalidOperationException("Interpolation has left no variables: load the project with SkipInterpolation.");

    /// <summary>A stack with only the builds of the selected services. Needs <see cref="ComposeOptions.BuildsImages"/>.</summary>
    /// <exception cref="ComposeException">A build is wrong.</exception>
    public StackSpec ToBuilds() => StackConverter.ConvertBuilds(_model, NewSources());

    /// <summary>One Compose file that means the same, with sorted keys.</summary>
    public string ToYaml() => YamlWriter.Write(_model, escapeDollars: !_options.SkipInterpolation, asCompose: IsNormalized);

    /// <summary>The same as a tree, with everything that a swarm has no use for: <c>build</c>, <c>develop</c>, <c>x-</c> extensions. A new copy.</summary>
    public JsonObject ToJson() => _model.ToJson()!.AsObject();

    /// <summary>What a swarm is to be asked for. Reads the files of secrets, configs and seccomp profiles.</summary>
    /// <param name="standInImage">
    /// An image with a shell that takes the place of every service's, to try a file without its registry. Jobs then end at once, the others sleep and are healthy.
    /// </param>
    /// <exception cref="ComposeException">The project has no name, refers to what it does not define, or asks for what no swarm can do.</exception>
    /// <exception cref="InvalidOperationException">It was read with <see cref="ComposeOptions.SkipInterpolation"/>.</exception>
    public StackSpec ToStack(string? standInImage = null)
    {
        if (_options.SkipInterpolation)
        {
            throw new InvalidOperationException("A project that was read without interpolation cannot be deployed.");
        }

        var sources = NewSources();
        var model = _options.HasComposeMeaning ? ComposeMeaning.Apply(_model, sources) : _model;
        var group = _options.HasComposeMeaning ? SocketReaders.Group(_model, sources) : [];
        return StackConverter.Convert(model, sources, standInImage) with { SkippedOverride = _read.SkippedOverride, ProxyGroup = group };
    }

    private Sources NewSources() => new(_options)
    {
        Warnings = [.. Warnings],
        Folder = _read.Folder,
        RelativeBinds = [.. _read.RelativeBinds],
        Selected = _read.Selected,
        AllServices = _read.AllServices,
    };
}
