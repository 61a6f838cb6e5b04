using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Containers;

/// <summary>What an OCI runtime says when it could not start a program, in the words by which Docker's clients tell exit codes.</summary>
internal static partial class RuntimeFailure
{
    /// <summary>The same in Docker's words: those of runc, which crun does not share.</summary>
    public static string Translate(string failure)
    {
        if (NotFound().Match(failure) is { Success: true } missing)
        {
            var program = missing.Groups[1].Value;
            return program.Contains('/', StringComparison.Ordinal)
                ? $"exec: \"{program}\": stat {program}: no such file or directory"
                : $"exec: \"{program}\": executable file not found in $PATH";
        }

        failure = failure.Replace("Not a directory", "not a directory", StringComparison.Ordinal);
        return failure.Replace("Permission denied", "permission denied", StringComparison.Ordinal).Replace("Operation not permitted", "permission denied", StringComparison.Ordinal);
    }

    /// <summary>Docker's exit code for it: 126 for a program that may not be run, 127 for one that is not there.</summary>
    public static int ExitCode(string failure) => failure.Contains("permission denied", StringComparison.Ordinal) ? 126 : 127;

    [GeneratedRegex("executable file [`\"](.+?)[`\"] not found")]
    private static partial Regex NotFound();
}
