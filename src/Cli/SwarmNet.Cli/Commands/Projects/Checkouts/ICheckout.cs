using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The copy of a project that is deployed from.</summary>
internal interface ICheckout
{
    /// <summary>Stays the same when the folder is renamed, and differs in a new clone.</summary>
    string Id { get; }

    /// <summary>What git knows in and around a path of the project.</summary>
    IGitFolder Around(string path);
}

/// <summary>What git knows about the files below one folder. All paths are absolute.</summary>
internal interface IGitFolder
{
    /// <summary>The files in the index, and the folders above them. Null without a repository.</summary>
    IReadOnlySet<string>? Tracked { get; }

    /// <summary>What the commit has and the checkout leaves out: empty submodules, and the files outside a sparse checkout.</summary>
    IReadOnlySet<string> LeftOut { get; }

    /// <summary>Why git has not answered although there is a repository, or has not said what it would ignore; null if it has.</summary>
    string? Failure { get; }

    /// <summary>Whether a path is here and ignored. A folder stands for all that is in it. Throws if that cannot be known.</summary>
    bool IsIgnored(string path);

    /// <summary>Those of the absent files that git would ignore; null if it cannot say.</summary>
    IReadOnlySet<string>? WouldIgnore(IReadOnlyList<string> files);

    /// <summary>Those of the files below a root that a commit has had with the same content.</summary>
    IReadOnlySet<string> Committed(string root, IReadOnlyList<FileEntry> files);
}
