using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Specs;

/// <summary>The values of <c>--security-opt</c>.</summary>
internal static class SecurityOptions
{
    /// <summary>Of the container only: shows all of <c>/proc</c> and <c>/sys</c>. The engine knows it as empty lists of hidden paths.</summary>
    public const string OpenSystemPaths = "systempaths=unconfined";

    /// <summary>The option as the engine takes it: a seccomp profile is a file of this machine, whose text is sent.</summary>
    public static string Parse(string text)
    {
        var key = KeyValue.Cut(text, out var value);
        if (key == "no-new-privileges")
        {
            return text;
        }

        if (value is null && text.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon)
        {
            (key, value) = (text[..colon], text[(colon + 1)..]);
        }

        if (string.IsNullOrEmpty(value))
        {
            throw new FormatException($"Invalid --security-opt: {GoText.Quote(text)}");
        }

        return key == "seccomp" && value is not ("builtin" or "unconfined") ? $"seccomp={Profile(value)}" : text;
    }

    private static string Profile(string file)
    {
        try
        {
            return JsonNode.Parse(BoundedInput.Bytes(file))!.ToJsonString();
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new FormatException($"opening seccomp profile ({file}) failed: open {file}: no such file or directory");
        }
        catch (JsonException error)
        {
            throw new FormatException($"compacting json for seccomp profile ({file}) failed: {error.Message}");
        }
    }
}
