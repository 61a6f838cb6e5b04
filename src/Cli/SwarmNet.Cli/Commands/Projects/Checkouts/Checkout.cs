using SwarmNet.Features.Builds;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A project's folder on this machine.</summary>
internal sealed class Checkout(string folder) : ICheckout
{
    private const int MaxRootCommits = 20;

    private readonly Dictionary<string, GitFolder> _listed = [];
    private readonly string _real = ProjectPath.Resolve(folder);

    public string Id => field ??= ContextFiles.Hash(
        LocalFiles.Current.IdentityOf(_real),
        LocalFiles.Current.IdentityOf(LocalPath.Join(GitRepository.TopOf(_real) ?? _real, ".git")));

    /// <summary>The folder's path in its repository; null without one.</summary>
    public string? Subfolder => Facts is [_, var prefix, ..] ? prefix : null;

    /// <summary>Empty without a repository, and in a shallow clone, whose first commit is not the real one.</summary>
    public List<string> RootCommits => field ??= Facts is ["false", ..] && Git.Text("rev-list", "--max-parents=0", "HEAD") is { } lines
        ? [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(MaxRootCommits)]
        : [];

    private GitCommand Git => new(_real);

    private string[] Facts => field ??=
        Around(".").Tracked is { Count: > 0 } ? Git.Text("rev-parse", "--is-shallow-repository", "--show-prefix")?.Split('\n') ?? [] : [];

    public IGitFolder Around(string path)
    {
        var top = ProjectPath.Locate(folder, string.Join('/', path.Split('/').TakeWhile(name => name is "." or "..")));
        return _listed.GetValueOrDefault(top) ?? (_listed[top] = new(top));
    }

    /// <summary>Whether the repository has the commit on any branch.</summary>
    public bool HasCommit(string id) => id.All(char.IsAsciiHexDigit) && Git.Text("cat-file", "-e", id) is not null;
}
