using System.Text.RegularExpressions;
using SwarmNet.Engine.Images;
using Version = System.Version;

namespace SwarmNet.Features.Builds;

/// <summary>Applies the instructions of one stage to its configuration and variables, and turns them into steps.</summary>
internal sealed partial class StageEvaluator(BuildPlan plan, BuildStage stage, int index)
{
    private const int MaxVariables = 4096;
    private const int MaxVariableChars = 1 << 20;

    private readonly ImageChanges _changes = new(plan.Request.IsSignal) { Words = new() { Escape = plan.File.Escape } };

    private DockerfileWords Words => _changes.Words;

    private string Folder => stage.Config.WorkingDir is { Length: > 0 } folder ? ContextFiles.Absolute("/", folder)
        : plan.IsOutline ? "/unknown"
        : "/";

    public static void CheckSize(IReadOnlyList<string> variables)
    {
        if (variables.Count > MaxVariables || variables.Sum(variable => variable.Length) > MaxVariableChars)
        {
            throw new FormatException($"a stage has at most {MaxVariables} variables, with 1 MiB in all");
        }
    }

    public async Task<BuildStep> EvaluateAsync(DockerfileInstruction instruction)
    {
        Words.Environment = stage.Variables;
        try
        {
            return instruction.Keyword switch
            {
                "RUN" => await RunAsync(instruction),
                "COPY" or "ADD" => await CopyAsync(instruction),
                "WORKDIR" => ChangeFolder(instruction),
                _ => Configure(instruction),
            };
        }
        catch (FormatException) when (plan.IsOutline && instruction.Keyword is "ENV" or "LABEL" or "EXPOSE" or "VOLUME" or "STOPSIGNAL")
        {
            // It may use a variable of the base image.
            return new(instruction);
        }
        catch (FormatException e)
        {
            throw instruction.Error(e.Message);
        }
    }

    private static bool IsLocalArchive(string source) =>
        !CopyStep.IsRemote(source) && source.Split('.').Skip(1).Any(part => part is "tar" or "tgz" or "txz" or "tbz2");

    private static (string Name, string Value) SplitFlag(string flag) =>
        flag.Split('=', 2) is [var name, var value] ? (name, value) : (flag, "true");

    private void Report(DockerfileInstruction instruction, string form, Version? since = null, string? effect = null) =>
        plan.Unsupported.Add(new(instruction.Line, $"{instruction.Keyword} {form}", since, effect));

    private void Set(List<KeyValuePair<string, string>> variables)
    {
        var all = ImageChanges.WithVariables(stage.Variables, variables);
        CheckSize(all);
        stage.Variables = all;
        Words.Environment = all;
    }

    private BuildStep Configure(DockerfileInstruction instruction)
    {
        var (config, text) = (stage.Config, instruction.Rest);
        switch (instruction.Keyword)
        {
            case "ARG":
                DockerfileWords.Split(text, Words.Escape).ToList().ForEach(DeclareArgument);
                break;
            case "ENV":
                var pairs = _changes.Pairs(text);
                Set(pairs);
                stage.Config = config with { Env = ImageChanges.WithVariables(config.Env, pairs) };
                break;
            case "USER":
                stage.Config = config with { User = Words.Expand(text) };
                break;
            case "SHELL":
                stage.Config = ImageChanges.Array(text) is { Length: > 0 } shell ? config with { Shell = shell }
                    : throw new FormatException("SHELL requires the arguments to be in JSON form");
                break;
            case "MAINTAINER":
                stage.Author = text;
                break;
            case "ONBUILD" when text.Split(' ', '\t')[0].ToUpperInvariant() is ("ONBUILD" or "FROM" or "MAINTAINER") and var trigger:
                throw new FormatException($"{trigger} isn't allowed as an ONBUILD trigger");
            case "CMD" or "ENTRYPOINT" or "LABEL" or "STOPSIGNAL" or "EXPOSE" or "VOLUME" or "HEALTHCHECK" or "ONBUILD":
                stage.Config = _changes.ApplyInstruction(config, instruction.Keyword, instruction.Arguments + instruction.DocumentLines);
                break;
            default:
                throw new FormatException($"unknown instruction: {instruction.Keyword}");
        }

        return new(instruction);
    }

    private void DeclareArgument(string word)
    {
        var pair = word.Split('=', 2);
        var global = plan.Globals.FindLast(variable => variable.StartsWith(pair[0] + "=", StringComparison.Ordinal))?.Split('=', 2)[1];
        if ((plan.Request.Arguments.GetValueOrDefault(pair[0]) ?? (pair is [_, var text] ? Words.Expand(text) : global)) is { } value)
        {
            Set([new(pair[0], value)]);
        }
    }

    private BuildStep ChangeFolder(DockerfileInstruction instruction)
    {
        var path = Words.Expand(instruction.Rest);
        stage.Config = stage.Config with { WorkingDir = path.StartsWith('/') ? path : ContextFiles.Absolute(Folder, path) };
        return Folder == "/" ? new BuildStep(instruction) : new FolderStep(instruction, Folder, stage.Config.User ?? "");
    }

    private async Task<BuildStep> RunAsync(DockerfileInstruction instruction)
    {
        var isOneDocument = instruction.Documents is [var only] && only.Word == instruction.Rest;
        var text = isOneDocument ? instruction.Documents[0].Content : instruction.Rest + instruction.DocumentLines;
        var isScript = isOneDocument && instruction.Documents[0].Lines.StartsWith("#!", StringComparison.Ordinal);
        var command = isScript ? [$"/dev/pipes/{instruction.Documents[0].Name}"] : ImageChanges.CommandLine(stage.Config, text);
        if (command.Length == 0)
        {
            return new(instruction);
        }

        var step = new RunStep(instruction, command)
        {
            Variables = stage.Variables,
            User = stage.Config.User ?? "",
            Folder = Folder,
            Script = isScript ? text : null,
        };
        foreach (var flag in instruction.Flags)
        {
            switch (SplitFlag(flag))
            {
                case ("--mount", var fields):
                    step = step with { Mounts = [.. step.Mounts, await MountAsync(instruction, fields)] };
                    break;
                case ("--network", "none"):
                    step = step with { Network = "none" };
                    break;
                case ("--network", "host") when plan.Request.Network != "host":
                    Report(instruction, flag, since: new(1, 30));
                    step = step with { Network = "host" };
                    break;
                case ("--network", "default" or "host") or ("--security", "sandbox"):
                    break;
                default:
                    Report(instruction, flag);
                    break;
            }
        }

        return step;
    }

    private async Task<RunMount> MountAsync(DockerfileInstruction instruction, string fields)
    {
        var mount = new RunMount(fields.Split(',').Select(Words.Expand), Folder);
        if (mount["from"] is { } name)
        {
            mount.Source = await plan.SourceAsync(name, index, instruction.Line);
        }
        else if (mount.Type == "bind")
        {
            mount.Source = new();
        }

        if (mount is { Type: "cache", Source: not null })
        {
            Report(instruction, "--mount=type=cache with from", effect: "what the step writes there is not kept");
        }
        else if (mount.Type == "ssh" && (mount.IsRequired || plan.Request.HasSsh))
        {
            Report(instruction, "--mount=type=ssh", effect: mount.IsRequired ? null : "the step runs without an SSH agent");
        }
        else if (mount is { Type: "secret", IsRequired: true } && !plan.Request.Secrets.Contains(mount.SecretId))
        {
            throw new FormatException($"secret {mount.SecretId}: not found: list it under build.secrets in the Compose file");
        }

        return mount;
    }

    private async Task<BuildStep> CopyAsync(DockerfileInstruction instruction)
    {
        var text = instruction.Rest;
        foreach (var document in instruction.Documents.OrderByDescending(document => document.Word.Length))
        {
            text = text.Replace(document.Word, "", StringComparison.Ordinal);
        }

        var words = (ImageChanges.Array(text) ?? DockerfileWords.Split(text, Words.Escape)).Select(Words.Expand).ToList();
        if (words.Count < (instruction.Documents.Count > 0 ? 1 : 2))
        {
            throw new FormatException($"{instruction.Keyword} requires at least two arguments");
        }

        var destination = ContextFiles.Absolute(Folder, words[^1]);
        var isFolder = words[^1].Split('/')[^1] is "" or "." or "..";
        var step = new CopyStep(instruction, new(), isFolder ? destination.TrimEnd('/') + "/" : destination)
        {
            Patterns = words[..^1],
            Files = [.. instruction.Documents.Select(one => (one.Name, one.ExpandsVariables ? ExpandText(one.Content) : one.Content))],
        };
        if (instruction.Keyword == "COPY" && step.Downloads)
        {
            throw new FormatException("source can't be a URL for COPY: use ADD");
        }

        if (step.Patterns.Any(CopyStep.IsGitRepository))
        {
            Report(instruction, "of a Git repository", since: new(1, 38), effect: "the URL is downloaded as one file");
        }

        // The meaning of the other flags depends on --from.
        foreach (var (name, value) in instruction.Flags.Select(SplitFlag).OrderBy(flag => flag.Name != "--from"))
        {
            step = name == "--from" && instruction.Keyword == "COPY" && Words.Expand(value) is { Length: > 0 } source
                ? step with { Source = await plan.SourceAsync(source, index, instruction.Line) }
                : WithFlag(step, name, Words.Expand(value));
        }

        return step;
    }

    private string ExpandText(string text) => new DockerfileWords { Environment = stage.Variables, KeepsQuotes = true }.Expand(text);

    private CopyStep WithFlag(CopyStep step, string name, string value)
    {
        var isCopy = step.Instruction.Keyword == "COPY";
        switch (name)
        {
            // Docker's overlay2 storage driver also makes a plain copy of --link.
            case "--link":
            case "--from" or "--chown" or "--chmod" or "--checksum" when value.Length == 0:
            case "--parents" or "--keep-git-dir" when value == "false":
                return step;
            case "--exclude" when isCopy:
                return step with { Excludes = [.. step.Excludes, value] };
            case "--parents" when isCopy:
                return step with { KeepsParents = true };
            case "--chmod" when SymbolicMode.Parse(value) is { } mode && (isCopy || step.Patterns.All(CopyStep.IsRemoteFile)):
                return step with { Mode = mode };
            case "--chown" when step.Instruction.Keyword == "ADD" && step.Patterns.Any(IsLocalArchive):
                Report(step.Instruction, "--chown of an archive", effect: "the files may keep the archive's owners");
                break;
            case "--chown":
            case "--chmod" when value.All(char.IsAsciiDigit):
                break;
            case "--exclude":
                Report(step.Instruction, name, since: new(1, 38));
                break;
            case "--checksum" when step.Patterns is not [var source] || !CopyStep.IsRemote(source):
                throw new FormatException("--checksum applies only to an ADD of one URL");
            case "--checksum" when CopyStep.IsRemoteFile(step.Patterns[0]):
                return step with { Checksum = CheckedDigest(value) };
            case "--checksum":
                Report(step.Instruction, "--checksum of a Git repository");
                break;
            default:
                Report(step.Instruction, value == "true" ? name : $"{name}={value}");
                break;
        }

        return step with { Flags = [.. step.Flags, $"{name}={value}"] };
    }

    /// <exception cref="FormatException">The text is no digest.</exception>
    private static string CheckedDigest(string text) => Digest().IsMatch(text) ? text
        : throw new FormatException($"invalid checksum \"{text}\": write sha256: and 64 hexadecimal digits in lower case");

    [GeneratedRegex(@"^(sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})\z")]
    private static partial Regex Digest();
}
