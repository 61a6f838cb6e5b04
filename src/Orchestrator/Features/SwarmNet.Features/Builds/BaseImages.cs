using System.Globalization;
using System.Text;
using SwarmNet.Engine.Images;
using Platform = SwarmNet.Engine.Registry.Platform;

namespace SwarmNet.Features.Builds;

/// <summary>
/// Replaces the image names in a Dockerfile with image IDs. The node resolves and pulls them, so a build sees the node's images and
/// registry settings, and buildah needs neither names nor credentials.
/// </summary>
internal static class BaseImages
{
    /// <summary>The Dockerfile with IDs in <c>FROM</c>, <c>--from</c> and <c>--mount</c> of the stages that the target needs.</summary>
    /// <param name="dockerfile">The file's content.</param>
    /// <param name="request">Has the target, the platform and the build arguments.</param>
    /// <param name="resolve">Gives the ID for an image name and a platform, if one was asked for.</param>
    public static async Task<byte[]> PinAsync(byte[] dockerfile, BuildRequest request, Func<string, Platform?, Task<string>> resolve)
    {
        // Latin-1 keeps every byte, whatever the file's encoding is.
        var lines = Encoding.Latin1.GetString(dockerfile is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : dockerfile).Split('\n');
        var stages = ReadStages(lines, request);
        var target = request.Target.Length == 0 ? stages.Count - 1 : IndexOf(stages, request.Target, stages.Count);
        if (target < 0)
        {
            throw new ApiException(400, stages.Count == 0 ? "the Dockerfile has no FROM instruction"
                : $"target stage \"{request.Target}\" could not be found");
        }

        // Stages refer only to earlier ones.
        var needed = new HashSet<int> { target };
        foreach (var index in Enumerable.Range(0, target + 1).Reverse().Where(needed.Contains))
        {
            var stage = stages[index];
            var image = stage.Image == "scratch" ? stage.Image : await PinNameAsync(stage.Image, index, stage.Platform);
            (stage.From with { Rest = stage.Name.Length > 0 ? $"{image} AS {stage.Name}" : image }).WriteTo(lines);
            foreach (var step in stage.Steps.Where(step => step.Flags.Any(flag => flag.Contains("from=", StringComparison.Ordinal))))
            {
                var flags = new List<string>();
                foreach (var flag in step.Flags)
                {
                    flags.Add(await PinFlagAsync(flag, index));
                }

                (step with { Flags = flags }).WriteTo(lines);
            }
        }

        return Encoding.Latin1.GetBytes(string.Join('\n', lines));

        async Task<string> PinNameAsync(string name, int user, Platform? platform)
        {
            if (IndexOf(stages, name, user) is >= 0 and var stage)
            {
                needed.Add(stage);
                return stages[stage].Name;
            }

            return await resolve(name, platform);
        }

        async Task<string> PinFlagAsync(string flag, int user)
        {
            var fields = flag.Split(',');
            for (var i = 0; i < fields.Length; i++)
            {
                var start = fields[i].LastIndexOf('=') + 1;
                var name = fields[i][start..].Trim('"', '\'');
                if (fields[i][..start] is not ("--from=" or "--mount=from=" or "from=") || name.Length == 0)
                {
                    continue;
                }

                if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var stage))
                {
                    fields[i] = fields[i][..start] + await PinNameAsync(name, user, request.Platform);
                    continue;
                }

                needed.Add(stage < user ? stage : throw new ApiException(400, $"invalid from flag value {name}: index out of bounds"));
            }

            return string.Join(',', fields);
        }
    }

    private static int IndexOf(List<Stage> stages, string name, int count) =>
        stages.FindIndex(0, count, stage => stage.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static List<Stage> ReadStages(string[] lines, BuildRequest request)
    {
        var host = Platform.Parse(null);
        List<string> variables = [.. Variables("BUILD", host), .. Variables("TARGET", request.Platform ?? host)];
        var words = new DockerfileWords { Environment = variables };
        var stages = new List<Stage>();
        foreach (var instruction in DockerfileInstruction.Read(lines))
        {
            try
            {
                if (instruction.Mistake is { } mistake)
                {
                    throw new FormatException(mistake);
                }

                if (instruction.Keyword == "FROM")
                {
                    stages.Add(ReadFrom(instruction, words, request.Platform));
                }
                else if (stages.Count > 0)
                {
                    stages[^1].Steps.Add(instruction);
                }
                else if (instruction.Keyword == "ARG")
                {
                    foreach (var pair in DockerfileWords.Split(instruction.Rest).Select(word => word.Split('=', 2)))
                    {
                        var value = request.Arguments.GetValueOrDefault(pair[0]) ?? (pair is [_, var text] ? words.Expand(text) : null);
                        variables.AddRange(value is null ? [] : [$"{pair[0]}={value}"]);
                    }
                }
            }
            catch (FormatException e)
            {
                throw new ApiException(400, $"dockerfile parse error on line {instruction.Lines.Start.Value + 1}: {e.Message}");
            }
        }

        return stages;
    }

    private static Stage ReadFrom(DockerfileInstruction from, DockerfileWords words, Platform? platform)
    {
        var (image, name) = DockerfileWords.Split(from.Rest).ToArray() switch
        {
            [var one] => (one, ""),
            [var one, var word, var other] when word.Equals("as", StringComparison.OrdinalIgnoreCase) => (one, other),
            _ => throw new FormatException("FROM requires either one or three arguments"),
        };
        if (from.Flags.Select(flag => flag.Split('=', 2)).LastOrDefault(flag => flag[0] == "--platform") is [_, var text])
        {
            platform = Platform.Parse(words.Expand(text));
        }

        return words.Expand(image) is { Length: > 0 } expanded ? new Stage(from, expanded, name, platform, [])
            : throw new FormatException($"base name ({image}) should not be blank");
    }

    private static string[] Variables(string prefix, Platform platform) =>
    [
        $"{prefix}PLATFORM={platform}", $"{prefix}OS={platform.Os}", $"{prefix}ARCH={platform.Architecture}",
        $"{prefix}VARIANT={platform.Variant}",
    ];

    private sealed record Stage(
        DockerfileInstruction From, string Image, string Name, Platform? Platform, List<DockerfileInstruction> Steps);
}
