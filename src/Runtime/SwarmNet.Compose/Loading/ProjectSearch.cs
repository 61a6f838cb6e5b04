using System.Text.RegularExpressions;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Loading;

/// <summary>How Docker Compose finds a project's files and name (compose-go, <c>cli/options.go</c>).</summary>
internal static partial class ProjectSearch
{
    private static readonly string[] s_files = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

    private static readonly string[] s_overrides =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    /// <param name="scope">The working directory, with the variables of its <c>.env</c>.</param>
    public static List<string> Files(Scope scope)
    {
        if (scope.Variables("COMPOSE_FILE") is { Length: > 0 } listed)
        {
            return scope.Variables("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } separator ? [.. listed.Split(separator)] : Split(listed);
        }

        for (var folder = scope.Folder; folder is not null; folder = LocalPath.Parent(folder))
        {
            if (First(scope.Sources, folder, s_files) is { } file)
            {
                return First(scope.Sources, folder, s_overrides) is { } other ? [file, other] : [file];
            }
        }

        throw new ComposeException(
            new(scope.Folder, 0, 0), "there is no compose.yaml or docker-compose.yml here or in a folder above: name a file with --file");
    }

    /// <summary>The override file that Compose would read with this file if it had found that by itself; null if there is none.</summary>
    public static string? OverrideOf(Sources sources, string file) =>
        s_files.Contains(Path.GetFileName(file)) ? Existing(sources, LocalPath.Parent(file)!, s_overrides).FirstOrDefault() : null;

    /// <summary>A name that was given must be valid as it is. One from the files or from the folder is made valid.</summary>
    public static Node Name(string? given, Node? written, string folder, Func<string, string> nameOfFolder)
    {
        if (given is not null && Normalize(given) != given)
        {
            throw new ComposeException(
                default,
                $"invalid project name \"{given}\": use only lowercase letters, digits, '_' and '-', and begin with a letter or digit");
        }

        var name = given ?? (Normalize(written?.Text ?? "") is { Length: > 0 } own ? own : Normalize(nameOfFolder(folder)));
        return name.Length > 0
            ? Node.Scalar(given is null ? written?.At ?? default : default, name)
            : throw new ComposeException(new(folder, 0, 0), "the folder's name gives no project name: pass one with --project-name");
    }

    public static string Normalize(string name) =>
        string.Concat(name.ToLowerInvariant().Where(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')).TrimStart('_', '-');

    private static string? First(Sources sources, string folder, string[] names)
    {
        var found = Existing(sources, folder, names);
        if (found is [var first, var second, ..])
        {
            sources.Warn(new(sources.Display(second), 0, 0), $"this file is not read, because {sources.Display(first)} comes first");
        }

        return found.FirstOrDefault();
    }

    private static List<string> Existing(Sources sources, string folder, string[] names) =>
        [.. names.Select(name => LocalPath.Join(folder, name)).Where(sources.Exists)];

    /// <summary>Windows separates with a semicolon. A colon works there too, because a committed <c>.env</c> may have one.</summary>
    private static List<string> Split(string files) =>
        [.. OperatingSystem.IsWindows() ? WindowsSeparator().Split(files) : files.Split(':')];

    [GeneratedRegex(@";|(?<!(?:^|[;:])[A-Za-z]):|:(?![/\\])")]
    private static partial Regex WindowsSeparator();
}
