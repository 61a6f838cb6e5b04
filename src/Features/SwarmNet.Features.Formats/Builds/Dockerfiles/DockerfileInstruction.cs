using SwarmNet.EngineApi;

namespace SwarmNet.Features.Builds;

/// <summary>One instruction of a Dockerfile, with its continuation lines joined.</summary>
/// <param name="Line">The number of its first line.</param>
/// <param name="Keyword">In upper case.</param>
/// <param name="Flags">The leading words that start with <c>--</c>, without their quotes.</param>
/// <param name="Rest">The text after the flags.</param>
internal sealed record DockerfileInstruction(int Line, string Keyword, IReadOnlyList<string> Flags, string Rest)
{
    public IReadOnlyList<HereDocument> Documents { get; init; } = [];

    public string Arguments => string.Join(' ', [.. Flags, Rest]);

    /// <summary>The here-documents as they follow the instruction in the file.</summary>
    public string DocumentLines => string.Concat(Documents.Select(document => $"\n{document.Lines}{document.Name}"));

    /// <summary>Why Docker's parser refuses it; null if it does not.</summary>
    public string? Mistake => (Keyword, Rest) switch
    {
        ("ADD" or "COPY", "") => $"{Keyword} requires at least two arguments",
        ("MAINTAINER" or "WORKDIR" or "USER" or "STOPSIGNAL", "") => $"{Keyword} requires exactly one argument",
        ("ENV" or "LABEL" or "ARG" or "ONBUILD" or "HEALTHCHECK" or "EXPOSE" or "VOLUME" or "SHELL", "") =>
            $"{Keyword} requires at least one argument",
        ("ENV" or "LABEL" or "ARG", ['=', ..]) => $"{Keyword} names can not be blank",
        _ => null,
    };

    public ApiException Error(string reason) => new(400, $"dockerfile parse error on line {Line}: {reason}");

    public override string ToString() => $"{Keyword} {Arguments}";
}

/// <param name="Word">What introduces it, such as <c>&lt;&lt;-"END"</c>.</param>
/// <param name="Name">The line that ends it.</param>
/// <param name="Lines">The text before that line.</param>
internal sealed record HereDocument(string Word, string Name, string Lines)
{
    public bool ExpandsVariables => !Word.AsSpan().ContainsAny('"', '\'');

    public bool StripsTabs => Word.Contains("<<-", StringComparison.Ordinal);

    public string Content => StripsTabs ? string.Join('\n', Lines.Split('\n').Select(line => line.TrimStart('\t'))) : Lines;
}
