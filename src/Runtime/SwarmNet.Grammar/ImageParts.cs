using System.Text.RegularExpressions;

namespace SwarmNet.Grammar;

/// <summary>An image reference, <c>[DOMAIN/]PATH[:TAG][@DIGEST]</c>, in the grammar of <c>distribution/reference</c>.</summary>
/// <param name="Name">Domain and path, as they were written.</param>
/// <param name="Tag">Null if the reference has none.</param>
/// <param name="Digest">With its algorithm, such as <c>sha256:…</c>; null if the reference has none.</param>
public sealed partial record ImageParts(string Name, string? Tag, string? Digest)
{
    /// <summary>Docker Hub, the registry of names that have no domain.</summary>
    public const string DefaultDomain = "docker.io";

    private const string Library = "library/";
    private const int MaxNameLength = 255;

    /// <summary>The registry's host and port.</summary>
    public string Domain =>
        DomainLength is > 0 and var length && Name[..length] is not "index.docker.io" and var domain ? domain : DefaultDomain;

    /// <summary>The repository's path in its registry, such as <c>library/busybox</c>.</summary>
    public string Path => Domain == DefaultDomain && !WrittenPath.Contains('/') ? Library + WrittenPath : WrittenPath;

    /// <summary>The shortest name of the repository: without <c>docker.io/</c> and <c>library/</c>.</summary>
    public string FamiliarName => Domain != DefaultDomain ? Name
        : Path.StartsWith(Library, StringComparison.Ordinal) && Path.IndexOf('/', Library.Length) < 0 ? Path[Library.Length..]
        : Path;

    private int DomainLength =>
        Name.IndexOf('/') is > 0 and var slash && Name.AsSpan(0, slash) is var first
            && (first is "localhost" || first.ContainsAny('.', ':'))
            ? slash
            : 0;

    private string WrittenPath => DomainLength is > 0 and var length ? Name[(length + 1)..] : Name;

    /// <summary>Takes any text apart without checking it. <see cref="ToString"/> gives the same text again.</summary>
    public static ImageParts Split(string text)
    {
        var at = text.IndexOf('@');
        var (name, tag) = CutTag(at < 0 ? text : text[..at]);
        return new(name, tag, at < 0 ? null : text[(at + 1)..]);
    }

    /// <summary>Cuts a text at its last colon, unless that is the colon of a registry's port. It does not look for a digest.</summary>
    public static (string Name, string? Tag) CutTag(string text) =>
        text.LastIndexOf(':') is var colon && colon > text.LastIndexOf('/') ? (text[..colon], text[(colon + 1)..]) : (text, null);

    /// <summary>Takes a reference apart and checks it. On failure <paramref name="error"/> is Docker's message.</summary>
    public static bool TryParse(string text, out ImageParts parts, out string error)
    {
        parts = Split(text);
        error = parts.IsWellFormed() ? ""
            : Split(text.ToLowerInvariant()).IsWellFormed() && text.Any(char.IsAsciiLetterUpper)
                ? $"invalid reference format: repository name ({text.Split(':', '@')[0]}) must be lowercase"
                : "invalid reference format";
        return error.Length == 0;
    }

    /// <summary>Whether a registry could have the image. An image ID and a name like <c>Local/app</c> are valid on one host only.</summary>
    public static bool IsPullable(string text) =>
        Split(text) is var parts && parts.IsWellFormed() && !parts.Path.Any(char.IsAsciiLetterUpper) && !ImageId().IsMatch(text);

    /// <inheritdoc/>
    public override string ToString() => Name + (Tag is null ? "" : $":{Tag}") + (Digest is null ? "" : $"@{Digest}");

    private bool IsWellFormed() => Name.Length <= MaxNameLength && NameGrammar().IsMatch(Name)
        && (Tag is null || TagGrammar().IsMatch(Tag)) && (Digest is null || DigestGrammar().IsMatch(Digest));

    [GeneratedRegex(
        """
        \A(?:(?:[a-zA-Z0-9]+(?:(?:\.|-+)[a-zA-Z0-9]+)* | \[[a-fA-F0-9:]+\]) (?::[0-9]+)? /)?
        [a-z0-9]+(?:(?:[./_]|__|-+)[a-z0-9]+)*\z
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex NameGrammar();

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}\z")]
    private static partial Regex TagGrammar();

    [GeneratedRegex(@"\A[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}\z")]
    private static partial Regex DigestGrammar();

    [GeneratedRegex(@"\A[a-f0-9]{64}\z")]
    private static partial Regex ImageId();
}
