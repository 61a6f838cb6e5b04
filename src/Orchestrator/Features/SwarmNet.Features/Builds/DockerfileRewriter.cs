using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace SwarmNet.Features.Builds;

/// <summary>
/// Rewrites a Dockerfile whose images are pinned, so that buildah builds what Docker would.
/// <para>
/// buildah 1.28 finds a cached step by the history before it, the step's unexpanded text, the files of a <c>COPY</c> and the arguments
/// of a <c>RUN</c>. A step with any other input is preceded by an <c>ENV</c> that changes nothing and has a hash of that input in its text.
/// </para>
/// </summary>
internal sealed partial class DockerfileRewriter
{
    private readonly string[] _lines;
    private readonly BuildRequest _request;
    private readonly Dictionary<string, BaseImage> _bases;
    private readonly Dictionary<string, string> _arguments;
    private readonly List<string> _globalArguments = [];
    private readonly List<DockerfileInstruction> _instructions;
    private readonly string _unique;

    /// <param name="dockerfile">The result of <see cref="BaseImages.PinAsync"/>.</param>
    /// <param name="request">What to build.</param>
    /// <param name="bases">The base images by ID.</param>
    /// <param name="unique">A text that no other build has.</param>
    public DockerfileRewriter(byte[] dockerfile, BuildRequest request, IReadOnlyDictionary<string, BaseImage> bases, string unique)
    {
        (_lines, _request, _unique) = (Encoding.Latin1.GetString(dockerfile).Split('\n'), request, unique);
        (_bases, _arguments) = (new(bases, StringComparer.OrdinalIgnoreCase), new(request.Arguments));
        var instructions = _instructions = DockerfileInstruction.Read(_lines).ToList();
        _globalArguments.AddRange(instructions.TakeWhile(one => one.Keyword != "FROM").Select(one => one.Rest));
        for (var at = _globalArguments.Count; at < instructions.Count;)
        {
            var (from, steps) = (instructions[at], instructions.Skip(at + 1).TakeWhile(one => one.Keyword != "FROM").ToList());
            var name = RewriteStage(from, steps);
            at += 1 + steps.Count;
            if (request.Target.Length > 0 ? name.Equals(request.Target, StringComparison.OrdinalIgnoreCase) : at == instructions.Count)
            {
                (Target, ParentId) = (name, _bases[name].Id);
                AddLabels(instructions[at - 1], instructions.ElementAtOrDefault(at));
                break;
            }
        }
    }

    public byte[] Dockerfile => Encoding.Latin1.GetBytes(string.Join('\n', _lines));

    /// <summary>The request's build arguments, and those that carry labels.</summary>
    public IReadOnlyDictionary<string, string> Arguments => _arguments;

    /// <summary>The name of the stage to build as the Dockerfile spells it, because buildah does not ignore case.</summary>
    public string Target { get; } = "";

    /// <summary>The ID of the image that this stage starts from; empty for <c>scratch</c>.</summary>
    public string ParentId { get; } = "";

    /// <summary>False if <c>ONBUILD</c> triggers run, whose inputs cannot be marked.</summary>
    public bool CanUseCache { get; private set; } = true;

    /// <summary>The first use of syntax that only BuildKit and some later versions of buildah know; null if there is none.</summary>
    public string? BuildKitSyntax { get; private set; }

    /// <summary>buildah's error, or a clearer one for syntax that it does not know.</summary>
    public string Explain(string error) =>
        BuildKitSyntax is { } syntax && !error.Contains("exit status", StringComparison.Ordinal)
            ? $"{syntax} needs BuildKit: build this Dockerfile with `docker buildx build` and the docker-container driver"
        : _instructions.Find(step => error.Contains($"Unknown instruction: \"{step.Keyword}\"", StringComparison.Ordinal)) is { } unknown
            ? $"dockerfile parse error on line {unknown.Lines.Start.Value + 1}: unknown instruction: {unknown.Keyword}"
        : error;

    [GeneratedRegex(@"/(tcp|udp|sctp)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Protocol();

    private static string Marker(IEnumerable<string> inputs)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', inputs)));
        return $"ENV PATH=\"${{PATH}}${{cache_key_{Convert.ToHexStringLower(hash, 0, 16)}}}\"";
    }

    /// <summary>The words of an instruction's JSON form; null for the shell form.</summary>
    private static List<string>? JsonWords(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(Encoding.Latin1.GetBytes(text));
            return [.. json.RootElement.EnumerateArray().Select(word => word.GetString() ?? throw new JsonException())];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>A bind mount of the context or of a stage. An image's ID is part of the step's text.</summary>
    private bool MountsUnknownFiles(string flag) => flag.StartsWith("--mount=", StringComparison.Ordinal)
        && flag["--mount=".Length..].Split(',') is var fields && !fields.Any(field => field is "type=tmpfs" or "type=secret" or "type=ssh")
        && (Array.Find(fields, field => field.StartsWith("from=", StringComparison.Ordinal)) is { } from
            ? !(from.Length == "from=".Length + 64 && _bases.ContainsKey(from["from=".Length..]))
            : !fields.Contains("type=cache"));

    /// <summary>Returns the stage's name.</summary>
    private string RewriteStage(DockerfileInstruction from, List<DockerfileInstruction> steps)
    {
        var words = from.Rest.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var image = _bases.GetValueOrDefault(words[0]) ?? new([], HasTriggers: false, HasTwin: false);
        var (shell, declared, last) = (image.Shell, new List<string>(), "");
        CanUseCache &= !image.HasTriggers;
        List<string> inputs = image.HasTwin ? [words[0]] : words[0] == "scratch" && _request.Platform is { } other ? [$"{other}"] : [];
        foreach (var step in steps)
        {
            BuildKitSyntax ??= step.BuildKitSyntax is { } syntax ? $"{syntax} on line {step.Lines.Start.Value + 1}" : null;
            if (step.Keyword == "ARG")
            {
                declared.Add(step.Rest);
            }
            else if (step.Keyword == "SHELL")
            {
                shell = JsonWords(step.Rest) ?? shell;
            }
            else if (step is { Keyword: "CMD" or "ENTRYPOINT", Flags: [], Rest.Length: > 0 })
            {
                UseShell(step, shell);
            }
            else if (step is { Keyword: "RUN", Flags: [] } && JsonWords(step.Rest) is [])
            {
                // Docker runs nothing, and buildah fails.
                _lines.AsSpan(step.Lines).Fill("");
            }
            else
            {
                if (step.Keyword == "EXPOSE" && Protocol().Replace(step.Rest, match => match.Value.ToLowerInvariant()) is var ports
                    && ports != step.Rest)
                {
                    (step with { Rest = ports }).WriteTo(_lines);
                }

                inputs.AddRange(HiddenInputs(step, declared));
            }

            if (inputs.Count > 0 && Marker(inputs) is var marker && marker != last)
            {
                _lines[step.Lines.Start] = $"{last = marker}\n{_lines[step.Lines.Start]}";
            }

            inputs.Clear();
        }

        var name = words is [_, _, var alias] ? alias : "";
        _bases[name] = new(shell, steps.Exists(step => step.Keyword == "ONBUILD"), HasTwin: false) { Id = image.Id };
        return name;
    }

    private IEnumerable<string> HiddenInputs(DockerfileInstruction step, List<string> declared)
    {
        if (step.HasHereDocument || (step.Keyword == "RUN" && step.Flags.Any(MountsUnknownFiles)))
        {
            return [_unique];
        }

        // buildah leaves a proxy variable out of a step's key if its ARG has a default.
        if (step.Keyword == "RUN" && declared.Exists(one => one.Contains("_proxy", StringComparison.OrdinalIgnoreCase)))
        {
            return ArgumentInputs(declared, text: "");
        }

        if (step.Keyword is "RUN" or "HEALTHCHECK" or "ONBUILD")
        {
            return [];
        }

        var flags = step.Flags.Where(flag => !flag.StartsWith("--from=", StringComparison.Ordinal));
        var text = string.Join(' ', [.. step.Flags, step.Rest]);
        return text.Contains('$', StringComparison.Ordinal) ? [.. flags, .. ArgumentInputs(declared, text)] : flags;
    }

    /// <summary>The declarations so far, and the request's arguments that they or the step's text name.</summary>
    private IEnumerable<string> ArgumentInputs(List<string> declared, string text)
    {
        // Proxy variables need no ARG.
        List<string> texts = declared.Count == 0 ? [] : [.. _globalArguments, .. declared, $"{_request.Platform}"];
        var given = _request.Arguments.Where(pair => texts.Append(text).Any(one => one.Contains(pair.Key, StringComparison.Ordinal)));
        return [.. texts, .. given.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)];
    }

    /// <summary>buildah runs the shell form of <c>CMD</c> and <c>ENTRYPOINT</c> with <c>/bin/sh</c>, whatever <c>SHELL</c> says.</summary>
    private void UseShell(DockerfileInstruction step, IReadOnlyList<string> shell)
    {
        if (shell.Count > 0 && JsonWords(step.Rest) is null)
        {
            var words = shell.Append(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(step.Rest)));
            (step with { Rest = $"[{string.Join(',', words.Select(word => $"\"{JsonEncodedText.Encode(word)}\""))}]" }).WriteTo(_lines);
        }
    }

    /// <summary>As a last step, as in Docker. buildah's own flag labels the cached steps too, which later builds inherit.</summary>
    private void AddLabels(DockerfileInstruction last, DockerfileInstruction? next)
    {
        if (_request.Labels.Count == 0)
        {
            return;
        }

        var (labels, carriers) = (_request.Labels.OrderBy(label => label.Key, StringComparer.Ordinal).ToList(), new List<string>());
        var step = "LABEL " + string.Join(' ', labels.Select(label => $"{Quote(label.Key)}={Quote(label.Value)}"));
        if (carriers.Count > 0)
        {
            step = $"{Marker(carriers.Select(name => _arguments[name]))}\nARG {string.Join(' ', carriers)}\n{step}";
        }

        if (next is not null)
        {
            _lines[next.Lines.Start] = $"{step}\n{_lines[next.Lines.Start]}";
            return;
        }

        // A continuation at the end of the file would join the new step to the last one.
        var end = last.Lines.End.Value - 1;
        _lines[end] = _lines[end].TrimEnd() is [.. var kept, '\\'] ? kept : _lines[end];
        _lines[^1] += $"\n{step}\n";

        string Quote(string text)
        {
            if (text.Length > 0 && text.All(c => c is >= ' ' and <= '~' and not ('"' or '\\' or '$' or '`')))
            {
                return $"\"{text}\"";
            }

            carriers.Add($"label_text_{carriers.Count}");
            _arguments[carriers[^1]] = text;
            return $"\"${{{carriers[^1]}}}\"";
        }
    }
}
