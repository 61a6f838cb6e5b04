using System.Text.RegularExpressions;

namespace SwarmNet.Features.Builds;

/// <summary>One instruction of a Dockerfile, with its continuation lines joined.</summary>
/// <param name="Lines">The lines of the file that it covers, without here-documents.</param>
/// <param name="Keyword">In upper case.</param>
/// <param name="Flags">The leading words that start with <c>--</c>.</param>
/// <param name="Rest">The text after the flags.</param>
internal sealed partial record DockerfileInstruction(Range Lines, string Keyword, IReadOnlyList<string> Flags, string Rest)
{
    private static readonly char[] s_blanks = [' ', '\t', '\r'];

    public bool HasHereDocument => Keyword is "RUN" or "COPY" or "ADD" && HereDocument().IsMatch(Rest);

    /// <summary>What it uses that Docker's classic builder and buildah 1.28 lack; null for nothing.</summary>
    public string? BuildKitSyntax => HasHereDocument ? "a here-document"
        : Flags.FirstOrDefault(flag => BuildKitFlag().IsMatch(flag)) is { } flag ? $"{Keyword} {flag.Split(',')[0]}" : null;

    /// <summary>Why Docker's parser refuses its arguments, which buildah takes or crashes on; null if it does not.</summary>
    public string? Mistake => (Keyword, Rest) switch
    {
        ("ADD" or "COPY", "") => $"{Keyword} requires at least two arguments",
        ("MAINTAINER" or "WORKDIR" or "USER" or "STOPSIGNAL", "") => $"{Keyword} requires exactly one argument",
        ("ENV" or "LABEL" or "ARG" or "ONBUILD" or "HEALTHCHECK" or "EXPOSE" or "VOLUME" or "SHELL", "") =>
            $"{Keyword} requires at least one argument",
        ("ENV" or "LABEL" or "ARG", ['=', ..]) => $"{Keyword} names can not be blank",
        _ => null,
    };

    public static IEnumerable<DockerfileInstruction> Read(string[] lines)
    {
        var escape = lines.Select(line => Directive().Match(line)).TakeWhile(match => match.Success)
            .Where(match => match.Groups[1].Value.Equals("escape", StringComparison.OrdinalIgnoreCase))
            .Select(match => match.Groups[2].Value[0]).FirstOrDefault('\\');
        var (parts, first) = (new List<string>(), 0);
        for (var at = 0; at < lines.Length; at++)
        {
            var line = lines[at].TrimEnd(s_blanks);
            if (line.TrimStart(s_blanks) is "" or ['#', ..])
            {
                continue;
            }

            first = parts.Count == 0 ? at : first;
            parts.Add(line[^1] == escape ? line[..^1] : line);
            if (line[^1] == escape && lines.Skip(at + 1).Any(other => other.Trim(s_blanks) is not ("" or ['#', ..])))
            {
                continue;
            }

            var instruction = Parse(first..(at + 1), string.Concat(parts));
            parts.Clear();
            yield return instruction;

            // A here-document is data, even where a line of it starts with "from".
            foreach (var end in HereDocument().Matches(instruction.Rest).Select(match => match.Groups[1].Value))
            {
                at = Math.Max(at, Array.FindIndex(lines, at + 1, other => other.Trim(s_blanks) == end));
            }
        }
    }

    /// <summary>Replaces its lines. The other lines keep their numbers.</summary>
    public void WriteTo(string[] lines)
    {
        lines.AsSpan(Lines).Fill("");
        lines[Lines.Start] = string.Join(' ', [Keyword, .. Flags, Rest]);
    }

    private static DockerfileInstruction Parse(Range lines, string text)
    {
        var rest = text.AsSpan().TrimStart(s_blanks);
        var words = new List<string>();
        while (words.Count == 0 || rest.StartsWith("--", StringComparison.Ordinal))
        {
            var end = rest.IndexOfAny(s_blanks) is >= 0 and var blank ? blank : rest.Length;
            words.Add(rest[..end].ToString());
            rest = rest[end..].TrimStart(s_blanks);
        }

        return new(lines, words[0].ToUpperInvariant(), words[1..], rest.ToString());
    }

    [GeneratedRegex(@"^\s*#\s*([a-zA-Z]+)\s*=\s*(\S+)")]
    private static partial Regex Directive();

    [GeneratedRegex("""(?:^|\s)\d?<<-?["']?([A-Za-z_][\w.-]*)""")]
    private static partial Regex HereDocument();

    [GeneratedRegex(@"^--(link|parents|exclude|checksum|keep-git-dir|unpack|network|security|device|start-interval)\b"
        + "|^--mount=.*type=(secret|ssh)")]
    private static partial Regex BuildKitFlag();
}
