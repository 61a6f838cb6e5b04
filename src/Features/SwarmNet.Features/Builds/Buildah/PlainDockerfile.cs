using System.Text;
using System.Text.Json;
using SwarmNet.Engine.Images;

namespace SwarmNet.Features.Builds;

/// <summary>
/// Writes a plan as a Dockerfile that every buildah since 1.28 builds alike. buildah only makes the layers, so the file has no variables,
/// and no configuration except what a <c>RUN</c> needs.
/// <para>
/// buildah finds a cached step by the steps before it, its text, and the files of a <c>COPY</c>. A step with any other input follows a
/// <c>LABEL</c> that has a hash of that input.
/// </para>
/// </summary>
internal sealed class PlainDockerfile
{
    // buildah's parser reads lines into a buffer of 64 KiB.
    private const int MaxLineBytes = 65000;

    private const ushort DownloadMode = 0b110_000_000;
    private const ushort DocumentMode = 0b110_100_100;

    // The dot keeps line ends at the end of the value.
    private const string ExportSecret = """value=$(cat "$2" && echo .) && export "$1=${value%.}" && shift 2 && exec "$@" """;

    private readonly BuildPlan _plan;
    private readonly BuildInputs _inputs;
    private readonly Dictionary<BuildStage, (int Index, RunStep? LastRun)> _written = [];
    private List<Line> _lines = [];
    private RunStep? _lastRun;

    /// <param name="plan">What to build.</param>
    /// <param name="inputs">The files that steps read.</param>
    /// <param name="standIns">buildah's image for the ID of each base image.</param>
    public PlainDockerfile(BuildPlan plan, BuildInputs inputs, IReadOnlyDictionary<string, string> standIns)
    {
        _plan = plan;
        _inputs = inputs;
        foreach (var stage in plan.Stages)
        {
            var start = stage.Image is { } image ? standIns[image.Id] : "scratch";
            (start, _lastRun) = stage.Parent is { } parent ? (NameOf(new FileSource(parent)), _written[parent].LastRun) : (start, null);
            _lines = [];
            stage.Steps.ForEach(Write);
            _written[stage] = (Stages.Count, _lastRun);
            AddStage(start, stage.From, _lines);
        }

        // So that an image with a new configuration also has a new time of creation.
        Stages[^1].Add(new($"LABEL key={BuiltConfig.KeyOf(plan)}"));
    }

    /// <summary>The build arguments that stand for characters which a Dockerfile cannot quote.</summary>
    public static IEnumerable<string> LineEndFlags => ["--build-arg=line_feed=\n", "--build-arg=carriage_return=\r"];

    public List<List<Line>> Stages { get; } = [];

    /// <summary>What must be done with the files of a stage before a later one is built. The actions block.</summary>
    public List<(int Stage, Action<LayerView> Action)> AfterStages { get; } = [];

    public static string TextOf(List<List<Line>> stages) =>
        "ARG line_feed\nARG carriage_return\n" + string.Concat(stages.SelectMany(lines => lines).Select(line => line.Text + "\n"));

    /// <summary>The stages of a file that builds only the next stage, given buildah's images of those before it.</summary>
    public List<List<Line>> Next(List<string> built)
    {
        var next = Stages[built.Count];
        var used = built.Index().Where(image => next.Exists(line => line.Text.Contains(StageName(image.Index), StringComparison.Ordinal)));
        return [.. used.Select(image => (List<Line>)[new($"FROM {image.Item} AS {StageName(image.Index)}")]), next];
    }

    private static string StageName(int index) => $"stage{index}";

    private static string Escape(string text) => string.Concat(text.Select(c => c switch
    {
        '\n' => "${line_feed}",
        '\r' => "${carriage_return}",
        _ => c is '\\' or '"' or '\'' or '$' || char.IsWhiteSpace(c) ? $"\\{c}" : $"{c}",
    }));

    /// <summary>The quotes keep an empty word, and keep a backslash away from the end of the line.</summary>
    private static string Word(string text) => Escape(text) + "\"\"";

    /// <summary>buildah removes one level of escapes when it splits a line, and another when it expands a flag.</summary>
    private static string Flag(string text) => Escape(Escape(text));

    private static string Array(IEnumerable<string> words) =>
        $"[{string.Join(',', words.Select(word => $"\"{JsonEncodedText.Encode(word)}\""))}]";

    private static string Mount(string type, string target, params IEnumerable<string> options) =>
        Flag(string.Join(',', [$"--mount=type={type}", $"target={StepRuntime.TargetPrefix}{target}", .. options]));

    /// <summary>
    /// Has no type, because buildah 1.39 would then add the times of the files to the step's key. It must come before other mounts, whose
    /// type buildah 1.28 would give it.
    /// </summary>
    private static string Bind(string target, params IEnumerable<string> options) =>
        Flag(string.Join(',', [$"--mount=target={StepRuntime.TargetPrefix}{target}", .. options]));

    /// <summary>Turns a symbolic <c>--chmod</c> into a number, for files whose mode is known.</summary>
    private static CopyStep WithPlainMode(CopyStep step, ushort mode) =>
        step.Mode is null ? step : step with { Flags = [.. step.Flags, $"--chmod={Convert.ToString(step.Mode.Apply(mode), 8)}"] };

    private string AddStage(string start, DockerfileInstruction? from, List<Line> lines)
    {
        var name = StageName(Stages.Count);
        Stages.Add([new($"FROM {start} AS {name}", from), .. lines]);
        return name;
    }

    private string NameOf(FileSource source) =>
        source.Stage is { } stage ? StageName(_written[stage].Index) : _inputs.NameOf(source.Context);

    private void Write(BuildStep step)
    {
        var first = _lines.Count;
        switch (step)
        {
            case RunStep run:
                WriteSettings(run);
                WriteRun(run);
                break;
            case CopyStep copy:
                WriteCopy(copy);
                break;
            case FolderStep folder:
                // buildah's own WORKDIR does not commit the folder, which would then belong to the user of a later step.
                var create = new CopyStep(folder.Instruction, new(), folder.Path + "/")
                {
                    Flags = folder.User.Length > 0 ? [$"--chown={folder.User}"] : [],
                };
                WriteCopy(create, BuildInputs.Generated, [_inputs.EmptyFolder()]);
                break;
        }

        if (_lines.Skip(first).Any(line => Encoding.UTF8.GetByteCount(line.Text) > MaxLineBytes))
        {
            throw step.Instruction.Error($"a command, or its variables, may have {MaxLineBytes} bytes with quotes: move them to a file");
        }
    }

    private void WriteCopy(CopyStep step)
    {
        var existing = _inputs.Existing(step).ToList();
        if (step.Checksum is not null)
        {
            AfterStages.Add((Stages.Count, files => DownloadChecksum.Verify(step, files)));
            var download = $"ADD {Array([Escape(step.Patterns[0]), DownloadChecksum.Folder + "/"])}";

            // Its origin is another instruction, because only the copy below is a layer of the image.
            var stage = AddStage("scratch", null, [new(download, step.Instruction with { Flags = [] })]);
            WriteCopy(WithPlainMode(step, DownloadMode), stage, [DownloadChecksum.Folder + "/*"]);
        }
        else if (step.Instruction.Keyword == "ADD")
        {
            WriteCopy(WithPlainMode(step, DownloadMode), null, existing);
        }
        else if (step.KeepsParents || step.Excludes.Count > 0 || step.Mode is not null)
        {
            var patterns = step.Patterns.Where(pattern => existing.Contains(ContextFiles.Absolute("/", pattern)));
            WriteCopy(step, BuildInputs.Generated, [.. patterns.Select(pattern => Select(step, pattern))]);
        }
        else
        {
            WriteCopy(step, NameOf(step.Source), existing);
        }

        var documents = step.Files.Select(file => _inputs.AddFile(file.Name, file.Content, isExecutable: false));
        WriteCopy(WithPlainMode(step, DocumentMode), BuildInputs.Generated, [.. documents]);
    }

    private string Select(CopyStep step, string pattern)
    {
        var selection = _inputs.Select(step, pattern);
        if (step.Source.Stage is { } stage)
        {
            AfterStages.Add((_written[stage].Index, selection.Fill));
        }

        return selection.Source;
    }

    private void WriteCopy(CopyStep step, string? from, List<string> sources)
    {
        if (sources.Count == 0)
        {
            return;
        }

        if (step.Flags.Count > 0)
        {
            _lines.Add(new($"LABEL key={ContextFiles.Hash(step.Flags)}"));
        }

        var paths = Array(sources.Append(step.Destination).Select(Escape));
        var text = string.Join(' ', [from is null ? "ADD" : $"COPY --from={from}", .. step.Flags.Select(Flag), paths]);
        _lines.Add(new(text, step.Instruction));
    }

    private void WriteSettings(RunStep step)
    {
        var changed = step.Variables.Except(_lastRun?.Variables ?? []).Select(variable => variable.Split('=', 2))
            .Where(pair => pair.Length == 2).ToList();
        if (changed.Exists(pair => pair[1].AsSpan().ContainsAny('\n', '\r')))
        {
            _lines.Add(new("ARG line_feed carriage_return"));
        }

        if (changed.Count > 0)
        {
            _lines.Add(new("ENV " + string.Join(' ', changed.Select(pair => $"{Escape(pair[0])}={Word(pair[1])}"))));
        }

        if (step.Folder != (_lastRun?.Folder ?? "/"))
        {
            _lines.Add(new($"WORKDIR {Word(step.Folder)}"));
        }

        if (step.User != (_lastRun?.User ?? ""))
        {
            _lines.Add(new($"USER {Word(step.User.Length > 0 ? step.User : "0")}"));
        }

        _lastRun = step;
    }

    private void WriteRun(RunStep step)
    {
        _inputs.CheckMounts(step);
        if (step.Reads.Any())
        {
            _lines.Add(new($"LABEL key={_inputs.KeyOf(step)}"));
        }

        var command = step.Command;
        var flags = step.Mounts.OrderBy(mount => mount.Source is null).Select(FlagOf).OfType<string>().ToList();
        foreach (var secret in step.Mounts.Where(mount => IsGivenSecret(mount) && mount["env"] is not null))
        {
            var id = ContextLayout.SecretEntry(secret.SecretId);
            flags.Add(Mount("secret", $"/dev/{id}", $"id={id}", "mode=0444"));
            command = ["/bin/sh", "-c", ExportSecret, "sh", secret["env"]!, $"/dev/{id}", .. command];
        }

        if (step.Script is { } script)
        {
            var file = _inputs.AddFile("script", script, isExecutable: true);
            flags.Insert(0, Bind(step.Command[0], $"from={BuildInputs.Generated}", $"source={file}"));
        }

        if (step.Network != "default")
        {
            flags.Add(step.Network == "none" ? Mount("tmpfs", StepRuntime.NoNetwork) : "--network=host");
        }

        _lines.Add(new(string.Join(' ', ["RUN", .. flags.Distinct(), Array(command)]), step.Instruction, step.Command));
    }

    private bool IsGivenSecret(RunMount mount) => mount.Type == "secret" && _plan.Request.Secrets.Contains(mount.SecretId);

    /// <summary>Null if nothing is mounted.</summary>
    private string? FlagOf(RunMount mount)
    {
        var ownership = mount.Options("mode", "uid", "gid").ToList();
        string[] access = [mount.IsWritable ? "rw" : "ro", .. mount.OtherOptions];
        switch (mount.Type)
        {
            case "bind" or "cache" when mount.Source is { } source:
                var path = ContextFiles.Absolute("/", mount["source"] ?? "");
                var from = mount.IsWritable ? AddThrowawayStage(source, path) : NameOf(source);
                return Bind(mount.Target!, [$"from={from}", $"source={path}", .. access]);
            case "cache":
                var id = ContextFiles.Hash([mount["id"] ?? Path.TrimEndingDirectorySeparator(mount["target"] ?? "."), .. ownership]);
                return Mount("cache", mount.Target!, [$"id={id}", .. ownership, .. access.Except(["rw"])]);
            case "tmpfs":
                var size = mount.Options("size").Select(option => "tmpfs-" + option.TrimEnd('b', 'B', 'i'));
                return Mount("tmpfs", mount.Target!, [.. size, .. mount.OtherOptions]);
            case "secret" when IsGivenSecret(mount) && (mount.Target is not null || mount["env"] is null):
                var target = mount.Target ?? $"/run/secrets/{Path.GetFileName(mount.SecretId)}";
                return Mount("secret", target, [$"id={ContextLayout.SecretEntry(mount.SecretId)}", .. ownership, .. mount.OtherOptions]);
            default:
                return null;
        }
    }

    /// <summary>BuildKit discards what a step writes to a bind mount. With buildah 1.28, later steps would see it.</summary>
    private string AddThrowawayStage(FileSource source, string path) => source.Stage is not null
        ? AddStage(NameOf(source), null, [])
        : AddStage("scratch", null, [new($"COPY --from={NameOf(source)} {Array([Escape(ContextFiles.Literal(path)), Escape(path)])}")]);

    /// <param name="Text">For buildah.</param>
    /// <param name="Origin">The user's instruction that it carries out; null if it only prepares one.</param>
    /// <param name="Command">What the user's <c>RUN</c> executes; null for other lines.</param>
    internal sealed record Line(string Text, DockerfileInstruction? Origin = null, IReadOnlyList<string>? Command = null);
}
