using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Builds;

/// <summary>
/// One source of a <c>COPY</c> with its <c>--exclude</c>, <c>--parents</c> and symbolic <c>--chmod</c> applied: a tree of hard links, which
/// buildah copies plainly.
/// </summary>
/// <param name="step">The instruction.</param>
/// <param name="pattern">One of its sources.</param>
/// <param name="context">The folder of a build context.</param>
/// <param name="name">The path of the new tree in that context.</param>
internal sealed class FileSelection(CopyStep step, string pattern, string context, string name)
{
    private readonly IgnoreRules _excluded = new(step.Excludes);

    /// <summary>What buildah copies from the context.</summary>
    public string Source => name + Root;

    /// <summary>With <c>--parents</c>, only the folders after a <c>/./</c> are kept.</summary>
    private int Pivot => step.KeepsParents ? Math.Max(pattern.IndexOf("/./", StringComparison.Ordinal), 0) : pattern.Length;

    private string Root => ContextFiles.Absolute("/", pattern[..Pivot]);

    /// <summary>Makes the tree. Blocks.</summary>
    /// <exception cref="ApiException">The files lack the source.</exception>
    public void Fill(LayerView files)
    {
        var below = ContextFiles.Absolute("/", "./" + pattern[Pivot..]);
        var unwanted = new IgnoreRules(below == "/" ? [] : ["**", "!" + below]);
        var roots = Expand(files, Root);
        if (roots.Count == 0 || (!HasWildcards(pattern) && !Exists(files, pattern)))
        {
            throw new ApiException(400, $"COPY on line {step.Instruction.Line} failed: file not found: {pattern}");
        }

        foreach (var root in roots)
        {
            var target = context + name + root;
            if (files.FindFolder(root) is { } folder)
            {
                FileNodes.CreateDirectory(target);
                AddContent(files, folder.TrimEnd('/'), "", target, unwanted);
            }
            else
            {
                AddFile(files.Locate(files.Resolve(root))!, target);
            }
        }
    }

    private static bool HasWildcards(string text) => text.AsSpan().ContainsAny(@"*?[\");

    /// <summary>A loop of links resolves to an empty path.</summary>
    private static bool Exists(LayerView files, string path) =>
        files.Resolve(path) is { Length: > 0 } resolved && files.Locate(resolved) is not null;

    /// <summary>The existing paths that a pattern stands for.</summary>
    private static List<string> Expand(LayerView files, string pattern)
    {
        List<string> paths = [""];
        foreach (var part in pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var rule = new IgnoreRules(["/" + part]);
            paths = !HasWildcards(part) ? paths.ConvertAll(path => $"{path}/{part}")
                : [.. paths.SelectMany(path => Names(path).Where(rule.Ignores).Select(entry => $"{path}/{entry}"))];
        }

        return paths.FindAll(path => Exists(files, path));

        IEnumerable<string> Names(string path) => files.FindFolder(path) is { } folder ? files.List(folder) : [];
    }

    /// <summary>Adds the wanted entries below a folder. A folder is left out unless it is wanted itself or has such an entry.</summary>
    private void AddContent(LayerView files, string root, string prefix, string target, IgnoreRules unwanted)
    {
        foreach (var path in files.List($"{root}/{prefix}").Select(entry => prefix + entry))
        {
            if (files.Locate($"{root}/{path}") is not { } source)
            {
                continue;
            }

            var status = FileNodes.TryGetStatus(source)!.Value;
            var isWanted = !unwanted.Ignores(path) && !_excluded.Ignores(path);
            if (!S_ISDIR(status.stx_mode))
            {
                if (isWanted)
                {
                    AddFile(source, $"{target}/{path}");
                }

                continue;
            }

            if (!unwanted.Prunes(path) && !_excluded.Prunes(path))
            {
                AddContent(files, root, path + "/", target, unwanted);
            }

            if (isWanted || FileNodes.IsDirectory($"{target}/{path}"))
            {
                FileNodes.CreateDirectory($"{target}/{path}");
                CopyStatus(source, $"{target}/{path}");
            }
        }
    }

    private void AddFile(string source, string target)
    {
        FileNodes.CreateDirectory(Path.GetDirectoryName(target)!);
        var mode = FileNodes.TryGetStatus(source)!.Value.stx_mode;
        if (!S_ISREG(mode) || (step.Mode?.Apply(mode) ?? mode) == mode)
        {
            FileNodes.Link(source, target);
            return;
        }

        // The mode of a link is also that of its source.
        using (var input = FileNodes.OpenRead(source))
        using (var output = FileNodes.Create(target))
        {
            input.CopyTo(output);
        }

        CopyStatus(source, target);
    }

    private void CopyStatus(string source, string target)
    {
        // The owner comes first, because a change of it clears the setuid bit and the capabilities.
        var status = FileNodes.TryGetStatus(source)!.Value;
        FileNodes.ChangeOwner(target, status.stx_uid, status.stx_gid);
        FileNodes.ChangeMode(target, step.Mode?.Apply(status.stx_mode) ?? status.stx_mode);
        ArchivedAttributes.Apply(ArchivedAttributes.Read(source), (key, value) => FileNodes.SetAttribute(target, key, value));
        FileNodes.ChangeTimes(target, DateTimeOffset.FromUnixTimeSeconds(status.stx_mtime.tv_sec));
    }
}
