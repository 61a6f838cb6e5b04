using SwarmNet.Linux;

namespace SwarmNet.Features.Builds;

/// <summary>The files that the steps of one build read. buildah gets each folder as a named context.</summary>
/// <param name="work">The build's folder, where <see cref="BuildContext"/> has unpacked the client's files.</param>
internal sealed class BuildInputs(string work)
{
    /// <summary>The context with here-documents and selections of files.</summary>
    public const string Generated = "generated";

    private readonly Dictionary<string, ContextFiles> _contexts = [];
    private readonly Dictionary<BuildStage, string> _keys = [];
    private int _selections;

    public IEnumerable<string> Flags =>
    [
        $"--build-context={Generated}={work}/{Generated}",
        .. _contexts.Select(context => $"--build-context={context.Key}={context.Value.Folder}"),
    ];

    /// <summary>The name by which buildah knows a context.</summary>
    public string NameOf(string context)
    {
        var name = ContextLayout.ContextEntry(context);
        _contexts.TryAdd(name, new(context.Length == 0 ? $"{work}/context" : BuildContext.Attached(work, name), new([])));
        return name;
    }

    /// <summary>The path of an empty folder in <see cref="Generated"/>.</summary>
    public string EmptyFolder()
    {
        FileNodes.CreateDirectory($"{work}/{Generated}/empty");
        return "/empty";
    }

    /// <summary>Returns the file's path in <see cref="Generated"/>, which depends only on the arguments.</summary>
    public string AddFile(string name, string content, bool isExecutable)
    {
        var path = $"/{ContextFiles.Hash(name, content, $"{isExecutable}")}/{Path.GetFileName(ContextFiles.Absolute("/", name))}";
        var file = $"{work}/{Generated}{path}";
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, content);
        File.SetUnixFileMode(file, (UnixFileMode)(isExecutable ? 0b111_101_101 : 0b110_100_100));
        return path;
    }

    /// <summary>Leaves out the wildcards that match nothing in a context, which BuildKit allows and buildah does not.</summary>
    /// <exception cref="ApiException">A plain path is missing.</exception>
    public IEnumerable<string> Existing(CopyStep step)
    {
        foreach (var pattern in step.Patterns)
        {
            if (CopyStep.IsRemote(pattern))
            {
                yield return pattern;
            }
            else if (Has(step.Source, pattern))
            {
                yield return ContextFiles.Absolute("/", pattern);
            }
            else if (!pattern.AsSpan().ContainsAny("*?["))
            {
                throw Missing(step, pattern);
            }
        }
    }

    /// <exception cref="ApiException">The step mounts a path that its context lacks.</exception>
    public void CheckMounts(RunStep step)
    {
        if (step.Reads.FirstOrDefault(read => !Has(read.Source, read.Pattern)).Pattern is { } pattern)
        {
            throw Missing(step, pattern);
        }
    }

    public bool MayCopyFolder(CopyStep step) => step.Reads.Any(read => read.Source.Stage is not null
        || FileNodes.IsDirectory(FilesOf(read.Source).Folder + ContextFiles.Absolute("/", read.Pattern)));

    /// <summary>A selection in <see cref="Generated"/>. It is filled now, unless its files are those of a stage.</summary>
    public FileSelection Select(CopyStep step, string pattern)
    {
        var selection = new FileSelection(step, pattern, $"{work}/{Generated}", $"/selection{_selections++}");
        if (step.Source.Stage is null)
        {
            selection.Fill(new([FilesOf(step.Source).Folder]));
        }

        return selection;
    }

    /// <summary>A text that changes when the files that a step reads may have changed.</summary>
    public string KeyOf(BuildStep step) => ContextFiles.Hash(step.Reads.Select(read => read.Source.Stage is { } stage
        ? KeyOf(stage)
        : FilesOf(read.Source).Digest(FilesOf(read.Source).Reachable(read.Pattern))));

    private static ApiException Missing(BuildStep step, string path) => new(
        400, $"{step.Instruction.Keyword} on line {step.Instruction.Line} failed: "
            + $"file not found in build context or excluded by .dockerignore: {path}");

    private bool Has(FileSource source, string pattern) =>
        source.Stage is not null || ContextFiles.Absolute("/", pattern) == "/" || FilesOf(source).Reachable(pattern).Count > 0;

    private ContextFiles FilesOf(FileSource source) => _contexts[NameOf(source.Context)];

    public string KeyOf(BuildStage stage)
    {
        if (!_keys.TryGetValue(stage, out var key))
        {
            key = stage.Parent is { } parent ? KeyOf(parent) : stage.Image?.Id ?? "";
            foreach (var step in stage.Steps)
            {
                key = ContextFiles.Hash([key, step.Instruction + step.Instruction.DocumentLines, KeyOf(step), .. ValuesOf(step)]);
            }

            _keys[stage] = key;
        }

        return key;
    }

    /// <summary>What variables have made of a step. A download may differ in each build.</summary>
    private IEnumerable<string> ValuesOf(BuildStep step) => step switch
    {
        CopyStep { Downloads: true, Checksum: null } => [work],
        CopyStep copy =>
        [
            copy.Destination, .. copy.Patterns, .. copy.Flags, .. copy.Excludes, .. copy.Files.Select(file => file.Content),
            $"{copy.Mode?.Text} {copy.KeepsParents} {copy.Checksum}",
        ],
        RunStep run => [run.User, run.Folder, .. run.Variables],
        FolderStep folder => [folder.Path, folder.User],
        _ => [],
    };
}
