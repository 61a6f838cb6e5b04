using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Loading;

/// <summary>From files to one model: each is interpolated, checked, extended and given what it includes; then they are merged, and profiles chosen.</summary>
internal sealed class ProjectLoader(Sources sources)
{
    public const int MaxChain = 32;
    private const string NameVariable = "COMPOSE_PROJECT_NAME";
    private const string OverrideName = "(options)";
    private static readonly string[] s_sections = ["services", "networks", "volumes", "secrets", "configs", "models"];

    /// <summary>The files and services that are being read, outermost first.</summary>
    private readonly List<string> _chain = [];
    private readonly Dictionary<(string Path, Scope Scope), Node> _extended = [];

    // Which services' variable files are read. Those of the others need not exist.
    private Func<string, bool> _needsVariables = _ => false;

    public Node Load(IReadOnlyList<string> names)
    {
        var options = sources.Options;
        var start = new Scope(sources, options.WorkingDirectory, options.Environment);
        List<Node> Paths(IEnumerable<string> given) => [.. given.Select(name => Node.Scalar(default, start.Resolve(name, default)))];

        var envFiles = Paths(options is { EnvFiles: [], HasComposeMeaning: true }
            ? options.Environment("COMPOSE_ENV_FILES")?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? []
            : options.EnvFiles);
        var folder = options.ProjectDirectory is { } chosen
            ? Path.TrimEndingDirectorySeparator(LocalPath.Full(chosen, options.WorkingDirectory))
            : null;
        if (options.HasComposeMeaning)
        {
            // Compose reads the working directory's .env too, which may name the files.
            start = start.WithDefaults(name => name == "PWD" ? options.WorkingDirectory : null);
            start = WithOwnEnvFiles(start with { Folder = folder ?? start.Folder }, envFiles) with { Folder = start.Folder };
        }

        var files = Paths(names.Count > 0 ? names : ProjectSearch.Files(start with { Folder = folder ?? start.Folder }));
        var outer = WithOwnEnvFiles(folder is null ? start.Beside(files[0].Text!) : start with { Folder = folder }, envFiles);
        sources.Folder = outer.Folder;
        if (options.HasComposeMeaning && IsOn(outer, "COMPOSE_COMPATIBILITY"))
        {
            sources.Warn(new(sources.Display(files[0].Text!), 1, 1), "COMPOSE_COMPATIBILITY is ignored, so the names of containers and "
                + "built images have - and not _: state them with \"container_name\" and \"image\"");
        }

        if (ProjectSearch.OverrideOf(sources, files[0].Text!) is { } skipped && files.Count == 1)
        {
            sources.SkippedOverride = sources.Display(skipped);
        }

        var given = (options.Name ?? outer.Variables(NameVariable)) is { Length: > 0 } stated ? stated : null;
        var name = given is not null
            ? Node.Scalar(default, given)
            : files.SelectMany(file => sources.Documents(file.Text!, file.At)).Select(document => document["name"]).LastOrDefault(node => node?.Text is not null) is { } own
                ? own.Part(Interpolation.Apply(own, outer).Text)
                : null;
        name = options.HasComposeMeaning ? ProjectSearch.Name(given, name, outer.Folder, options.NameOfFolder) : name;
        string? ProjectName()
        {
            if (options.Environment(NameVariable) is { Length: > 0 } set && set != name?.Text && !options.HasComposeMeaning)
            {
                sources.Warn(
                    new(sources.Display(files[0].Text!), 1, 1),
                    $"{NameVariable} stands for the stack's name \"{name?.Text}\", and docker stack uses \"{set}\": use another variable");
            }

            return name?.Text;
        }

        var scope = outer with { Variables = variable => variable == NameVariable ? ProjectName() : outer.Variables(variable) };
        var profiles = options.Profiles.Count > 0 ? options.Profiles : scope.Variables("COMPOSE_PROFILES")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (options.Services.Count > 0)
        {
            var outline = Project(files, scope, profiles);
            profiles = Selection.ProfilesFor(outline, options.Services, profiles);
            sources.Selected = Selection.Of(Profiles.Choose(outline, profiles), options);
        }

        if (options.OverrideText is { } text)
        {
            sources.Provide(OverrideName, text);
            files.Add(Node.Scalar(default, OverrideName));
        }

        _needsVariables = service => !options.SkipServiceEnvFiles && sources.IsSelected(service);
        var model = Project(files, scope, profiles);
        var known = model["services"]?.Entries.Values.SelectMany(Profiles.Of).ToHashSet() ?? [];
        foreach (var unknown in options.Profiles.Where(profile => profile != "*" && !known.Contains(profile)))
        {
            sources.Warn(model.At, $"no service has the profile \"{unknown}\"{Spelling.Suggest(unknown, known)}");
        }

        sources.AllServices = model["services"];
        sources.DeclaredProfiles = [.. known.Order(StringComparer.Ordinal)];
        sources.Variables = scope.Variables;
        return Profiles.Choose(model, profiles).With(("name", name));
    }

    private static bool IsOn(Scope scope, string variable) => BooleanText.Parse(scope.Variables(variable) ?? "") == true;

    /// <summary>Compose takes its own settings even from a <c>.env</c> that switches itself off.</summary>
    private Scope WithOwnEnvFiles(Scope scope, List<Node> files)
    {
        const string Switch = "COMPOSE_DISABLE_ENV_FILE";
        var mayBeDisabled = sources.Options.HasComposeMeaning && files.Count == 0;
        if (mayBeDisabled && IsOn(scope, Switch))
        {
            return scope;
        }

        var read = WithEnvFiles(scope, files);
        return mayBeDisabled && IsOn(read, Switch)
            ? scope.WithDefaults(name => name.StartsWith("COMPOSE_", StringComparison.Ordinal) ? read.Variables(name) : null)
            : read;
    }

    private static Scope WithEnvFiles(Scope scope, IReadOnlyList<Node> files)
    {
        Dictionary<string, Node> variables = [];
        var nowhere = Node.Null(default);
        foreach (var file in files.Count > 0 ? files
            : [nowhere.With(("path", nowhere.Part(LocalPath.Join(scope.Folder, ".env"))), ("required", nowhere.Part("false")))])
        {
            EnvFile.Read(file, scope, variables);
        }

        return scope.WithDefaults(name => variables.GetValueOrDefault(name)?.Text);
    }

    private Node Project(IReadOnlyList<Node> files, Scope scope, IReadOnlyList<string> profiles)
    {
        Node? merged = null;
        foreach (var file in files)
        {
            Enter(sources.Display(file.Text!), file.At);
            foreach (var document in Read(file, scope, mayBeEmpty: merged is not null))
            {
                var whole = Include(document, scope, profiles);
                var services = whole["services"]?.Select((name, _) => Extend(name, whole, scope));
                merged = sources.Spend(ComposeSchema.Project.Merge(merged, whole.With(("services", services))));
            }

            _chain.RemoveAt(_chain.Count - 1);
        }

        var model = Settle(merged!);
        return sources.Options.SkipInterpolation ? model
            : model.With(("services", model["services"]?.Select(Complete)));

        Node Complete(string name, Node service)
        {
            service = WithBuildDefaults(service, scope);
            return Profiles.IsActive(service, profiles) && _needsVariables(name) ? WithVariables(service, scope) : service;
        }
    }

    private List<Node> Read(Node file, Scope scope, bool mayBeEmpty = false)
    {
        var documents = sources.Documents(file.Text!, file.At).ConvertAll(document => ComposeSchema.Project.Read(
            file.Text!.EndsWith(".dab", StringComparison.Ordinal) ? Bundle.ToCompose(document, scope) : Interpolation.Apply(document, scope), "", scope));
        if (documents is [_, var second, ..] && !sources.Options.HasComposeMeaning)
        {
            sources.Warn(second.At, $"the YAML documents of {second.At.File} are merged and all are deployed, but docker stack reads "
                + "only the first: remove the others, or move them to a file of their own");
        }

        return documents.Count > 0 || mayBeEmpty ? documents
            : throw new ComposeException(new(sources.Display(file.Text!), 1, 1), "expected a mapping with \"services\", found nothing");
    }

    /// <summary>A file with the objects of those that it includes, each of them a project with a folder and variables of its own.</summary>
    private Node Include(Node document, Scope scope, IReadOnlyList<string> profiles)
    {
        foreach (var include in document["include"] is { } includes ? Settle(Resolved(includes, scope)).Items : [])
        {
            var files = include["path"]!.Items is { Count: > 0 } paths ? paths : throw new ComposeException(include.At, "include: expected at least one path");
            var inner = include["project_directory"]?.Text is { } folder ? scope with { Folder = folder } : scope.Beside(files[0].Text!);
            var other = Project(files, WithEnvFiles(inner, include["env_file"]?.Items ?? []), profiles);
            if (sources.Options.HasComposeMeaning)
            {
                // The including file overrides what it includes.
                var included = Node.Map(document.At, s_sections.Select(section => (section, other[section])));
                document = sources.Spend(ComposeSchema.Project.Merge(included, document));
                continue;
            }

            foreach (var section in s_sections.Where(section => other[section] is not null))
            {
                var own = document[section] is { Kind: NodeKind.Map } map ? map : Node.Map(include.At);
                sources.Spend(own.Entries.Count * 16L, include.At);
                document = document.With((section, own.With(other[section]!.Select((name, value) =>
                    own[name] is { } first && first.ToJson()?.ToJsonString() != value.ToJson()?.ToJsonString()
                        ? throw Shape.Error(value.KeyAt, $"{section}.{name}", $"is defined differently at {first.KeyAt}: rename one, or list both files under one \"path\" to merge them")
                        : value).Pairs())));
            }
        }

        return document.With(("include", null));
    }

    private Node Extend(string name, Node document, Scope scope)
    {
        var service = document["services"]![name]!;
        if (service["extends"] is not { Tag: not MergeTag.Reset } extends)
        {
            return service;
        }

        Enter($"{name} in {document.At.File}", extends.At);
        var wanted = Resolved(extends, scope)["service"]!.Text!;
        if (extends["file"] is { Text: { } path } file)
        {
            scope = scope.Beside(path);
            document = _extended.GetValueOrDefault((path, scope))
                ?? (_extended[(path, scope)] = Read(file, scope).Aggregate((under, over) => sources.Spend(ComposeSchema.Project.Merge(under, over))));
        }

        if (document["services"]?[wanted] is null)
        {
            throw Shape.Error(
                extends.At, $"services.{name}.extends", $"{document.At.File} has no service \"{wanted}\"{Spelling.Suggest(wanted, document["services"]?.Entries.Keys ?? [])}");
        }

        var merged = ComposeSchema.Service.Merge(Settle(Extend(wanted, document, scope)), service.With(("extends", null)) with { Tag = MergeTag.None });
        _chain.RemoveAt(_chain.Count - 1);
        return sources.Spend(merged.InPlaceOf(service));
    }

    private void Enter(string link, SourcePosition at)
    {
        if (_chain.IndexOf(link) is >= 0 and var first)
        {
            throw new ComposeException(at, $"these refer to each other in a circle: {string.Join(" -> ", _chain[first..])} -> {link}");
        }

        _chain.Add(_chain.Count <= MaxChain ? link : throw new ComposeException(at, $"include and extends are nested more than {MaxChain} deep"));
    }

    private static Node Resolved(Node node, Scope scope) =>
        scope.IsUnresolved(node) ? throw new ComposeException(node.At, $"{node} cannot be followed without interpolation") : node.Select((_, child) => Resolved(child, scope));

    /// <summary>Without tombstones and tags: merging is over.</summary>
    private static Node Settle(Node node) => node.Select((_, child) => child.Tag == MergeTag.Reset ? null : Settle(child)) with { Tag = MergeTag.None };

    private static Node? Filled(Node? pairs, Scope scope) => pairs?.Select((name, value) =>
        value.Kind == NodeKind.Null && scope.Variables(name) is { } text ? scope.Sources.Spend(Node.Scalar(value.At, text)) : value);

    private static Node WithBuildDefaults(Node service, Scope scope)
    {
        if (scope.Sources.Options is { BuildsImages: false, HasComposeMeaning: false } || service["build"] is not { } build)
        {
            return service;
        }

        var context = build["context"] ?? Node.Scalar(build.At, scope.Resolve(".", build.At));
        return service.With(("build", build.With(("context", context), ("args", Filled(build["args"], scope)))));
    }

    /// <summary>A service with what <c>env_file</c> and <c>label_file</c> hold, and with the values of variables that it only names.</summary>
    private static Node WithVariables(Node service, Scope scope)
    {
        Node? Over(string files, Node? own)
        {
            Dictionary<string, Node> variables = [];
            var seesOwn = files == "env_file" && scope.Sources.Options.HasComposeMeaning;
            var inner = seesOwn ? scope.WithDefaults(name => own?[name]?.Text) : scope;
            foreach (var file in service[files]?.Items ?? [])
            {
                EnvFile.Read(file, inner, variables, isOfService: files == "env_file");
            }

            return variables.Count == 0 ? own : Node.Map(service.At, variables.Select(variable => (variable.Key, (Node?)variable.Value)).Concat(own?.Pairs() ?? []));
        }

        var environment = Filled(service["environment"], scope);
        return service.With(("environment", Over("env_file", environment)), ("labels", Over("label_file", service["labels"])), ("env_file", null), ("label_file", null));
    }
}
