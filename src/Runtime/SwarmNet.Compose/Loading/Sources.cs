using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Loading;

/// <summary>
/// One reading's files, warnings and budget. Aliases, variables, ranges, <c>include</c> and <c>extends</c> each let a few lines stand for billions:
/// all of them pay from the same budget, which bounds time and memory.
/// </summary>
internal sealed class Sources(ComposeOptions options)
{
    /// <summary>In units of <see cref="Node.Weight"/>.</summary>
    private const long Budget = 64 << 20;
    private const int FileWeight = 4096;
    private const int WarningWeight = 4096;

    private readonly Dictionary<string, byte[]?> _files = new(StringComparer.Ordinal);
    private readonly HashSet<string> _said = new(StringComparer.Ordinal);
    private long _spent;

    public ComposeOptions Options => options;

    public List<ComposeWarning> Warnings { get; init; } = [];

    /// <summary>The folder of the first file.</summary>
    public string Folder { get; set; } = "";

    /// <summary>The absolute paths of the bind mounts that were written as relative ones.</summary>
    public HashSet<string> RelativeBinds { get; init; } = new(StringComparer.Ordinal);

    public string? SkippedOverride { get; set; }

    /// <summary>The services of all profiles.</summary>
    public Node? AllServices { get; set; }

    /// <summary>See <see cref="ComposeProject.DeclaredProfiles"/>.</summary>
    public List<string> DeclaredProfiles { get; set; } = [];

    /// <summary>The services that <see cref="ComposeOptions.Services"/> selects; null for all.</summary>
    public HashSet<string>? Selected { get; set; }

    public Func<string, string?> Variables { get; set; } = options.Environment;

    public bool IsSelected(string service) => Selected?.Contains(service) != false;

    /// <summary>Makes a text readable under a name that no file has.</summary>
    public void Provide(string name, string text) => _files[name] = System.Text.Encoding.UTF8.GetBytes(text);

    /// <summary>Files often write <c>${PWD}/data</c> for <c>./data</c>. The root folder is no project.</summary>
    public bool IsOfProject(string path) => RelativeBinds.Contains(path)
        || (Folder.Length > 1 && LocalPath.IsAbsolute(path)
            && $"{LocalPath.Full(path, Folder)}/".StartsWith(Folder + "/", LocalPath.Comparison));

    /// <summary>Whether a file is there, although it may be unreadable.</summary>
    public bool Exists(string path)
    {
        try
        {
            using var file = options.OpenFile(path);
            return file is not null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    public void Warn(SourcePosition at, string message)
    {
        if (_said.Add(message))
        {
            Spend(WarningWeight, at);
            Warnings.Add(new ComposeWarning(at, message));
        }
    }

    public void Spend(long weight, SourcePosition at)
    {
        if ((_spent += weight) > Budget)
        {
            throw new ComposeException(at, $"with aliases, variables, ranges and other files written out, the project takes more than {Budget >> 20} MiB: split it");
        }
    }

    public Node Spend(Node node)
    {
        Spend(node.Weight, node.At);
        return node;
    }

    /// <summary>An absolute path as messages show it.</summary>
    public string Display(string path)
    {
        var below = options.WorkingDirectory.TrimEnd('/') + '/';
        return path.Length > below.Length && path.StartsWith(below, StringComparison.Ordinal) ? path[below.Length..] : path;
    }

    /// <summary>A file's content; empty for one that is missing and not required. Each is opened once, for it may be a pipe.</summary>
    public byte[] Bytes(string path, SourcePosition namedAt, bool isRequired = true)
    {
        if (!_files.TryGetValue(path, out var bytes))
        {
            _files[path] = bytes = Open(path, namedAt);
        }

        Spend(FileWeight + (bytes?.Length ?? 0), namedAt);
        return bytes ?? (isRequired ? throw new ComposeException(namedAt, $"open {Display(path)}: no such file") : []);
    }

    /// <summary>The same as text: UTF-8, or what a byte order mark says.</summary>
    public string Text(string path, SourcePosition namedAt, bool isRequired = true) =>
        TextFile.TryDecode(Bytes(path, namedAt, isRequired), out var text, out var line) ? text
        : throw new ComposeException(new SourcePosition(Display(path), line, 1), "this line is not valid UTF-8: save the file as UTF-8");

    public List<Node> Documents(string path, SourcePosition namedAt) => new YamlReader(Display(path), Text(path, namedAt), Spend).Read();

    private byte[]? Open(string path, SourcePosition namedAt)
    {
        try
        {
            using var file = options.OpenFile(path);
            if (file is null)
            {
                return null;
            }

            using var content = new MemoryStream();
            Span<byte> chunk = stackalloc byte[4096];
            while (content.Length <= ComposeOptions.MaxFileBytes && file.Read(chunk) is > 0 and var length)
            {
                content.Write(chunk[..length]);
            }

            return content.Length <= ComposeOptions.MaxFileBytes ? content.ToArray() : throw new IOException($"it is larger than {ComposeOptions.MaxFileBytes >> 20} MiB");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ComposeException(namedAt, $"read {Display(path)}: {error.Message}");
        }
    }
}
