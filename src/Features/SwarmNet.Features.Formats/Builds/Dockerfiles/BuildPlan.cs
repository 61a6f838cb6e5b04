using System.Globalization;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>What a Dockerfile means in BuildKit: the stages that its target needs, with their steps and configurations.</summary>
internal sealed partial class BuildPlan
{
    public const string ImageScheme = "docker-image://";
    public const int MaxStages = 200;

    private const string DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private readonly Func<string, Platform?, Task<ImageRecord>>? _resolve;
    private readonly List<Declaration> _declared = [];
    private readonly Dictionary<int, BuildStage> _evaluated = [];
    private readonly Dictionary<(string Name, Platform? Platform), ImageRecord?> _images = [];

    private BuildPlan(string dockerfile, BuildRequest request, Func<string, Platform?, Task<ImageRecord>>? resolve)
    {
        _resolve = resolve;
        File = new DockerfileParser(dockerfile);
        Request = request;
        var host = Platform.Parse(null);
        Globals = [.. PlatformVariables("BUILD", host), .. PlatformVariables("TARGET", request.Platform ?? host)];
    }

    public DockerfileParser File { get; }

    public BuildRequest Request { get; }

    /// <summary>The predefined arguments and those before the first <c>FROM</c>, each as <c>NAME=value</c>.</summary>
    public List<string> Globals { get; }

    /// <summary>Each stage follows those that it needs, so the target is the last.</summary>
    public List<BuildStage> Stages { get; } = [];

    public List<UnsupportedForm> Unsupported { get; } = [];

    public IEnumerable<BuildStep> Steps => Stages.SelectMany(stage => stage.Steps);

    public IEnumerable<RunMount> Mounts => Steps.OfType<RunStep>().SelectMany(step => step.Mounts);

    public IEnumerable<string> ImageNames => _images.Keys.Select(image => image.Name).Distinct();

    /// <summary>The base images are unknown, and so are their variables and triggers.</summary>
    public bool IsOutline => _resolve is null;

    /// <param name="dockerfile">The file's content.</param>
    /// <param name="request">Has the target, the platform and the build arguments.</param>
    /// <param name="resolve">Gives the image for a name and a platform, if one was asked for; null for an outline.</param>
    /// <exception cref="ApiException">The Dockerfile has a mistake.</exception>
    public static async Task<BuildPlan> MakeAsync(
        string dockerfile, BuildRequest request, Func<string, Platform?, Task<ImageRecord>>? resolve)
    {
        var plan = new BuildPlan(dockerfile, request, resolve);
        plan.File.Instructions.ForEach(plan.Declare);
        var count = plan._declared.Count;
        var target = request.Target.Length == 0 ? count - 1 : plan.IndexOf(request.Target, count);
        if (target < 0)
        {
            throw new ApiException(
                400, count == 0 ? "the Dockerfile has no FROM instruction" : $"target stage \"{request.Target}\" could not be found");
        }

        if (plan.File.Frontend is { } frontend && !StandardFrontend().IsMatch(frontend))
        {
            plan.Unsupported.Add(new(1, $"the frontend {frontend}", Effect: "the file is read as a plain Dockerfile"));
        }

        await plan.EvaluateAsync(target);
        return plan;
    }

    /// <summary>What <c>--from</c> means in the stage with the index <paramref name="user"/>.</summary>
    public async Task<FileSource> SourceAsync(string name, int user, int line)
    {
        if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
        {
            return index < user ? new(await EvaluateAsync(index))
                : throw new ApiException(400, $"invalid from flag value {name}: index out of bounds");
        }

        if (await FindAsync(name, user, line) is { } source)
        {
            return source;
        }

        Stages.Add(await StartFromImageAsync(name, Request.Platform));
        return new(Stages[^1]);
    }

    private static string[] PlatformVariables(string prefix, Platform platform) =>
    [
        $"{prefix}PLATFORM={platform}", $"{prefix}OS={platform.Os}", $"{prefix}ARCH={platform.Architecture}",
        $"{prefix}VARIANT={platform.Variant}",
    ];

    [GeneratedRegex(@"(^|/)docker/dockerfile(-upstream)?([:@]|$)")]
    private static partial Regex StandardFrontend();

    private int IndexOf(string name, int count) =>
        _declared.FindIndex(0, count, stage => stage.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private void Declare(DockerfileInstruction instruction)
    {
        var words = new DockerfileWords { Environment = Globals, Escape = File.Escape };
        try
        {
            if (instruction.Keyword == "FROM")
            {
                _declared.Add(_declared.Count < MaxStages ? ReadFrom(instruction, words)
                    : throw new FormatException($"a Dockerfile has at most {MaxStages} stages"));
            }
            else if (_declared.Count > 0)
            {
                _declared[^1].Instructions.Add(instruction);
            }
            else if (instruction.Keyword == "ARG")
            {
                foreach (var pair in DockerfileWords.Split(instruction.Rest, File.Escape).Select(word => word.Split('=', 2)))
                {
                    var value = Request.Arguments.GetValueOrDefault(pair[0]) ?? (pair is [_, var text] ? words.Expand(text) : null);
                    Globals.AddRange(value is null ? [] : [$"{pair[0]}={value}"]);
                    StageEvaluator.CheckSize(Globals);
                }
            }
            else if (File.Instructions.Exists(other => other.Keyword == "FROM"))
            {
                throw new FormatException("no build stage in current context: only ARG may come before FROM");
            }
        }
        catch (FormatException e)
        {
            throw instruction.Error(e.Message);
        }
    }

    private Declaration ReadFrom(DockerfileInstruction from, DockerfileWords words)
    {
        var (image, name) = DockerfileWords.Split(from.Rest).ToArray() switch
        {
            [var one] => (one, ""),
            [var one, var word, var other] when word.Equals("as", StringComparison.OrdinalIgnoreCase) => (one, other),
            _ => throw new FormatException("FROM requires either one or three arguments"),
        };
        var platform = Request.Platform;
        foreach (var flag in from.Flags)
        {
            platform = flag.Split('=', 2) is ["--platform", var text] ? Platform.Parse(words.Expand(text))
                : throw new FormatException($"unknown flag: {flag}");
        }

        return words.Expand(image) is { Length: > 0 } expanded ? new Declaration(from, expanded, name, platform, [])
            : throw new FormatException($"base name ({image}) should not be blank");
    }

    /// <summary>The additional context that replaces a stage or an image; null if there is none.</summary>
    private string? ContextFor(string name)
    {
        return Request.Contexts.Keys.FirstOrDefault(context => Normal(context) == Normal(name));

        static string Normal(string text) => ImageReference.Familiar(text.ToLowerInvariant());
    }

    /// <summary>The context or the earlier stage of that name; null if it names an image.</summary>
    private async Task<FileSource?> FindAsync(string name, int user, int line)
    {
        if (ContextFor(name) is not { } context)
        {
            return IndexOf(name, user) is >= 0 and var index ? new(await EvaluateAsync(index)) : null;
        }

        if (Request.Contexts[context].StartsWith(ImageScheme, StringComparison.Ordinal))
        {
            return null;
        }

        if (CopyStep.IsRemote(Request.Contexts[context]))
        {
            Unsupported.Add(new(line, $"the remote context {context}"));
        }

        return new(Context: context);
    }

    private async Task<BuildStage> StartFromImageAsync(string name, Platform? platform)
    {
        name = ContextFor(name) is { } context ? Request.Contexts[context].Replace(ImageScheme, "", StringComparison.Ordinal) : name;
        ImageRecord? image = null;
        if (name != "scratch" && !_images.TryGetValue((name, platform), out image))
        {
            image = _resolve is null ? null : await _resolve(name, platform);
            _images[(name, platform)] = image;
        }

        var config = image?.Config.Config ?? new();
        var variables = config.Env ?? [];
        if (!variables.Any(variable => variable.StartsWith("PATH=", StringComparison.Ordinal)))
        {
            variables = [.. variables, DefaultPath];
        }

        return new BuildStage
        {
            Image = image,
            Platform = image is null ? platform ?? Platform.Parse(null) : Platform.Of(image.Config),
            Config = config with { Env = variables, WorkingDir = name == "scratch" ? "/" : config.WorkingDir },
            Author = image?.Config.Author,
            Variables = variables,
        };
    }

    private async Task<BuildStage> StartAsync(int index)
    {
        var declared = _declared[index];
        var source = await FindAsync(declared.Image, index, declared.From.Line);
        if (source?.Stage is { } parent)
        {
            return new BuildStage
            {
                Parent = parent,
                Image = parent.Image,
                Platform = parent.Platform,
                Config = parent.Config,
                Author = parent.Author,
                Variables = parent.Variables,
            };
        }

        var stage = await StartFromImageAsync(source is null ? declared.Image : "scratch", declared.Platform);
        if (source is not null)
        {
            stage.Steps.Add(new CopyStep(declared.From, source, "/") { Patterns = ["/"] });
        }

        return stage;
    }

    private async Task<BuildStage> EvaluateAsync(int index)
    {
        if (_evaluated.TryGetValue(index, out var stage))
        {
            return stage;
        }

        var declared = _declared[index];
        stage = await StartAsync(index);
        stage.From = declared.From;
        var triggers = (stage.Config.OnBuild ?? []).SelectMany(text => new DockerfileParser(text).Instructions)
            .Select(trigger => trigger with { Line = declared.From.Line });
        stage.Config = stage.Config with { OnBuild = null };
        var evaluator = new StageEvaluator(this, stage, index);
        foreach (var instruction in triggers.Concat(declared.Instructions))
        {
            stage.Steps.Add(await evaluator.EvaluateAsync(instruction));
        }

        Stages.Add(stage);
        _evaluated[index] = stage;
        return stage;
    }

    private sealed record Declaration(
        DockerfileInstruction From, string Image, string Name, Platform? Platform, List<DockerfileInstruction> Instructions);
}
