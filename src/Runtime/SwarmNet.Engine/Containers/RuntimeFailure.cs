using System.Text.Json;
using System.Text.RegularExpressions;

namespace SwarmNet.Engine.Containers;

/// <summary>What an OCI runtime says when it could not start a program, in the words by which Docker's clients tell exit codes.</summary>
internal static partial class RuntimeFailure
{
    /// <summary>The exit code of a start that failed for another reason than its program.</summary>
    public const int OtherExitCode = 128;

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

    /// <summary>Docker's exit code: 126 for a program that may not be run, 127 for one that is not there, and 128 for the rest.</summary>
    public static int ExitCode(string failure)
    {
        // crun reports a working directory that it could not make as missing.
        return Has("permission denied") || Has("is a directory") ? 126
            : Has("not a directory") || Has("executable file not found") || (Has("no such file or directory") && !Has("chdir")) ? 127
            : OtherExitCode;

        bool Has(string words) => failure.Contains(words, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The first error in a log of the runtime's JSON format; null if it has none, or is missing.</summary>
    public static string? InLog(string path)
    {
        foreach (var line in File.Exists(path) ? File.ReadLines(path) : [])
        {
            try
            {
                using var json = JsonDocument.Parse(line);
                if (json.RootElement.TryGetProperty("level", out var level) && level.GetString() == "error"
                    && json.RootElement.TryGetProperty("msg", out var message))
                {
                    return message.GetString() ?? "";
                }
            }
            catch (JsonException)
            {
                return line;
            }
        }

        return null;
    }

    /// <summary>crun's error without the colour and the time that it adds on a terminal.</summary>
    public static string FromTerminal(string text) => Decoration().Replace(text, "").Trim();

    [GeneratedRegex(@"\e\[[0-9;]*m|\d{4}-\d\d-\d\dT[0-9:.]+Z: ")]
    private static partial Regex Decoration();

    [GeneratedRegex("executable file [`\"](.+?)[`\"] not found")]
    private static partial Regex NotFound();
}
