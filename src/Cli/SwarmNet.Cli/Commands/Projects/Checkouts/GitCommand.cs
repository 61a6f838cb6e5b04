using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Asks git in one folder. Root often deploys another user's repository, which git refuses to read because its configuration can name
/// programs. So the check is lifted, and the ways to run a program are turned off: the monitor, hooks, and fetches of missing objects.
/// </summary>
internal sealed partial class GitCommand(string folder, params string[] options)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private static readonly string[] s_settings =
        ["--no-pager", "--no-optional-locks", "-c", "safe.directory=*", "-c", "core.fsmonitor=false", "-c", "core.hooksPath=/dev/null"];

    // A hook inherits these, and they describe the hook's repository.
    private static readonly string[] s_repositoryVariables =
    [
        "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_PREFIX", "GIT_OBJECT_DIRECTORY", "GIT_QUARANTINE_PATH",
        "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_LITERAL_PATHSPECS",
    ];

    public static bool IsInstalled => Programs.Locate("git") is not null;

    /// <summary>Why the last command failed, if it did.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>The output's fields, which end with a zero byte. Null if git is missing or fails.</summary>
    public string[]? Fields(params string[] arguments) => Text(arguments) is { } text ? Split(text) : null;

    /// <summary>The fields of an output; null if the last one is cut off.</summary>
    public string[]? Split(string text)
    {
        if (text is "" or [.., '\0'])
        {
            return text.Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }

        Failure = "its answer is incomplete";
        return null;
    }

    /// <summary>Null if git is missing or fails.</summary>
    public string? Text(params string[] arguments) => Run(arguments, input: "", ReadText) is (0, var text) ? text : null;

    public static string ReadText(Stream output)
    {
        using var reader = new StreamReader(output, leaveOpen: true);
        return reader.ReadToEnd();
    }

    /// <summary>The exit code and what was read from the output. Null if git is missing, or has left out what it could not read.</summary>
    public (int Code, T Output)? Run<T>(string[] arguments, string input, Func<Stream, T> read)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var repository = GitRepository.Of(folder);
            string[] named = repository is null ? [] : [$"--git-dir={repository.GitDir}", $"--work-tree={repository.WorkTree}"];
            var isNamed = repository is { IsOfEnvironment: true } && arguments[0] != "init";
            var (code, output, errors) = RunAt(isNamed ? named : []);

            // Before 2.38, git ignores safe.directory on its command line. It does not check a repository that is named.
            if (code != 0 && (errors.Beginning + errors.LastLine).Contains("safe.directory", StringComparison.Ordinal))
            {
                (code, output, errors) = RunAt(named);
            }

            Failure = errors.Text.Length > 0 ? errors.Text : $"git {arguments[0]} ended with {code}";
            return Unread().IsMatch($"{errors.Beginning}\n{errors.LastLine}") ? null : (code, output);
        }
        catch (IOException error)
        {
            Failure = error.Message;
            return null;
        }
        catch (OperationCanceledException)
        {
            throw new CliException($"git {arguments[0]} did not end in {folder} within {s_timeout.TotalMinutes} minutes: try it by hand");
        }

        (int, T, ProgramErrors) RunAt(string[] location) =>
            RunAsync([.. s_settings, .. location, .. options, .. arguments], input, read, timeout.Token).GetAwaiter().GetResult();
    }

    /// <summary>Git only warns of a file or folder that it cannot read. What the user may not read is withheld in any case.</summary>
    [GeneratedRegex(": (Input/output error|I/O error|Too many open files|Stale|Cannot allocate memory|No space left|Transport endpoint)")]
    private static partial Regex Unread();

    private async Task<(int, T, ProgramErrors)> RunAsync<T>(
        string[] arguments, string input, Func<Stream, T> read, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo("git", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["GIT_ALLOW_PROTOCOL"] = "", ["GIT_NO_LAZY_FETCH"] = "1", ["LC_ALL"] = "C" },
        };
        foreach (var variable in s_repositoryVariables)
        {
            start.Environment.Remove(variable);
        }

        await using var git = ChildProgram.Start(start, reason => new IOException(reason));
        var reading = Task.Run(() => read(git.Output.BaseStream), cancellationToken);
        IOException? unsent = null;
        try
        {
            await using var requests = git.Input;
            await requests.WriteAsync(Encoding.UTF8.GetBytes(input), cancellationToken);
        }
        catch (IOException error)
        {
            // It has ended early, and its own errors say why.
            unsent = error;
        }

        var output = await reading.WaitAsync(cancellationToken);
        var (code, errors) = await git.EndAsync(cancellationToken);
        return unsent is not null && code is 0 or 1 ? throw unsent : (code, output, errors);
    }
}
