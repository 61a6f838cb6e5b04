using SwarmNet.EngineApi;
using SwarmNet.Features.Builds;

namespace SwarmNet.Cli.Commands;

/// <summary>A digest of what goes into a build apart from its base images. It is the same for each builder and in each clone.</summary>
internal static class SourceKey
{
    /// <summary>Null if the source does not determine the image, or cannot be read.</summary>
    /// <param name="order">The build.</param>
    /// <param name="ofAllFiles">Also count the files that no instruction names, which a base image's triggers may copy.</param>
    /// <param name="mapMode">Gives the mode that counts for a file's own.</param>
    public static string? Of(BuildOrder order, bool ofAllFiles, Func<int, int>? mapMode = null)
    {
        var contexts = order.Build.AdditionalContexts.ToLookup(context => CopyStep.IsRemote(context.Value));
        if (order.Outline is not { } plan || plan.Steps.Any(DownloadsUnknownContent)
            || contexts[true].Any(context => !context.Value.StartsWith(BuildPlan.ImageScheme, StringComparison.Ordinal)))
        {
            return null;
        }

        var text = plan.File.Instructions.ConvertAll(instruction => instruction + instruction.DocumentLines);
        var arguments = order.Build.Arguments.Where(argument => argument.Split('=')[0] is var name
            && (text.Exists(line => line.Contains(name, StringComparison.Ordinal)) || (ofAllFiles && !BuildRequest.IsProxy(name))));
        try
        {
            return ContextFiles.Hash(
            [
                .. text, $"{plan.File.Escape}{plan.File.Frontend}", .. arguments, .. order.Build.Secrets.Keys,
                .. order.Build.Parameters.Where(one => one.Key is not ("t" or "pull")).Select(one => $"{one.Key}={one.Value}"),
                .. contexts[true].Select(context => $"{context.Key}={context.Value}"),
                .. contexts[false].Select(context => context.Key + Digest(context.Key, BuildFolder.ListAdditional(context.Value))),
                Digest("", order.Folder.List()),
            ]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ApiException or FormatException)
        {
            return null;
        }

        string Digest(string context, ContextFiles files)
        {
            var reads = plan.Steps.SelectMany(step => step.Reads).Where(read => read.Source == new FileSource(Context: context));
            var paths = ofAllFiles || !ReadsAreCertain(plan) ? files.Paths : reads.SelectMany(read => files.Reachable(read.Pattern));
            var isGit = paths.ToLookup(path => path.StartsWith(".git/", StringComparison.Ordinal));
            return files.Digest(isGit[false], mapMode) + (isGit[true].Any() ? Checkout(files) ?? files.Digest(isGit[true]) : "");
        }
    }

    /// <summary>The keys that the source has in clones with one of the usual umasks, if this clone was made with another.</summary>
    public static IEnumerable<string?> OfOtherClones(BuildOrder order)
    {
        const int Plain = 0b110_110_110;
        const int Executable = 0b111_111_111;
        int[] usualMasks = [0b000_010_010, 0b000_000_010];
        if (Projects.GitRepository.TopOf(order.Build.Context) is not { } top || !File.Exists($"{top}/.git/HEAD"))
        {
            return [];
        }

        // Git makes this file as it makes the tracked ones. Files that everybody may write to are the result of a chmod.
        var plain = SourceFiles.Current.Require(Projects.ProjectPath.Resolve($"{top}/.git/HEAD")).Mode & Plain;
        var executable = plain | ((plain & 0b100_100_100) >> 2);
        return from mask in usualMasks
               where plain != Plain && plain != (Plain & ~mask)
               from ofAllFiles in (bool[])[false, true]
               select Of(order, ofAllFiles, mode => InClone(mode, mask));

        int InClone(int mode, int mask)
        {
            var (type, permissions) = (mode & ~Executable, mode & Executable);
            if (permissions == plain)
            {
                return type | (Plain & ~mask);
            }

            return permissions == executable ? type | (Executable & ~mask) : mode;
        }
    }

    private static bool DownloadsUnknownContent(BuildStep step) =>
        step is CopyStep { Downloads: true, Checksum: null } copy
        && !copy.Flags.Any(flag => flag.StartsWith("--checksum=", StringComparison.Ordinal));

    /// <summary>An outline knows neither base images' variables nor the nodes' platform, which may select files or stages.</summary>
    private static bool ReadsAreCertain(BuildPlan plan) => plan.Unsupported.Count == 0 && !plan.File.Instructions.Exists(
        instruction => instruction.Keyword switch
        {
            "COPY" or "ADD" => instruction.Rest[..(instruction.Rest.LastIndexOfAny([' ', '\t', ',']) + 1)]
                .Contains('$', StringComparison.Ordinal),
            "RUN" => instruction.Flags.Any(flag => flag.Contains('$', StringComparison.Ordinal)),
            "FROM" => instruction.Rest.Split(':')[0].Contains('$', StringComparison.Ordinal),
            _ => instruction.Keyword == "ONBUILD",
        });

    /// <summary>The commit and the tags of a Git folder, whose other files differ between clones. Null if they cannot be found.</summary>
    private static string? Checkout(ContextFiles files)
    {
        var references = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var words in Read(".git/packed-refs").Split('\n').Select(line => line.Split(' ')).Where(words => words.Length == 2))
        {
            references[words[1]] = words[0];
        }

        foreach (var path in files.Matching(".git/refs").Where(path => Read(path).Length > 0))
        {
            references[path[".git/".Length..]] = Read(path);
        }

        var head = Read(".git/HEAD");
        var commit = head.Split(' ') is ["ref:", var branch] ? references.GetValueOrDefault(branch, "") : head;
        var tags = references.Where(one => one.Key.StartsWith("refs/tags/", StringComparison.Ordinal));
        return commit.Length == 0 ? null : ContextFiles.Hash([commit, .. tags.Select(tag => $"{tag.Key} {tag.Value}")]);

        string Read(string path) => File.Exists($"{files.Folder}/{path}") ? File.ReadAllText($"{files.Folder}/{path}").Trim() : "";
    }
}
