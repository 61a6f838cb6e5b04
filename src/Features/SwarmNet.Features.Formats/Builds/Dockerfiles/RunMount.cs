namespace SwarmNet.Features.Builds;

/// <summary>One <c>--mount</c> of a <c>RUN</c>.</summary>
internal sealed class RunMount
{
    private readonly Dictionary<string, string> _options = [];

    /// <param name="fields">The flag's comma-separated fields, with variables expanded.</param>
    /// <param name="folder">The working directory, which a relative target starts from.</param>
    /// <exception cref="FormatException">The mount is not valid.</exception>
    public RunMount(IEnumerable<string> fields, string folder)
    {
        foreach (var pair in fields.Where(field => field.Length > 0).Select(field => field.Split('=', 2)))
        {
            var name = pair[0].ToLowerInvariant() switch
            {
                "dst" or "destination" => "target",
                "src" => "source",
                "readonly" => "ro",
                "readwrite" => "rw",
                var other => other,
            };
            _options[name] = pair.ElementAtOrDefault(1) ?? "true";
            if (name is not ("type" or "from" or "source" or "target" or "ro" or "rw" or "id" or "sharing" or "mode" or "uid" or "gid"
                or "size" or "required" or "env"))
            {
                OtherOptions.Add(string.Join('=', pair));
            }
        }

        Target = this["target"] is null && Type is "secret" or "ssh" ? null : ContextFiles.Absolute(folder, this["target"] ?? "");
        if (Type is not ("bind" or "cache" or "tmpfs" or "secret" or "ssh"))
        {
            throw new FormatException($"unsupported mount type \"{Type}\": use bind, cache, tmpfs, secret or ssh");
        }

        if (Target == "/")
        {
            throw new FormatException("a mount needs a target other than \"/\"");
        }
    }

    public string Type => this["type"]?.ToLowerInvariant() ?? "bind";

    public string? Target { get; }

    /// <summary>The files that it shows; null if it starts empty or is a secret.</summary>
    public FileSource? Source { get; set; }

    /// <summary>Options that BuildKit does not have. buildah knows some, such as <c>z</c>, and refuses the rest.</summary>
    public List<string> OtherOptions { get; } = [];

    public string SecretId => this["source"] ?? this["id"] ?? Path.GetFileName(Target ?? "");

    public bool IsWritable => Switch("rw") ?? !Switch("ro") ?? (Type != "bind");

    public bool IsRequired => Switch("required") == true;

    public bool IsExclusive => this["sharing"]?.ToLowerInvariant() is "locked" or "private";

    public string? this[string name] => _options.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    /// <summary>Those of the options that it has, as <c>name=value</c>.</summary>
    public IEnumerable<string> Options(params string[] names) =>
        names.Where(name => this[name] is not null).Select(name => $"{name}={this[name]}");

    private bool? Switch(string name) => this[name] is { } value ? value.ToLowerInvariant() is "true" or "t" or "1" : null;
}
