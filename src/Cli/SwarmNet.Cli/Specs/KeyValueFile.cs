using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Specs;

/// <summary>Files of <c>--env-file</c> and <c>--label-file</c>: a line for each KEY=VALUE, and comments with a hash in front.</summary>
internal static class KeyValueFile
{
    /// <param name="file">Its path.</param>
    /// <param name="find">The value of a key that stands alone; such a key is left out when this is null or finds none.</param>
    public static List<string> Read(string file, Func<string, string?>? find)
    {
        if (!File.Exists(file))
        {
            throw new CliException($"open {file}: no such file or directory");
        }

        var result = new List<string>();
        foreach (var line in BoundedInput.Text(file).Split('\n', '\r').Select(line => line.TrimStart()))
        {
            if (line.Length == 0 || line[0] == '#')
            {
                continue;
            }

            var key = KeyValue.Cut(line, out var value);
            if (key.Length == 0)
            {
                throw new CliException($"invalid env file ({file}): no variable name on line '{line}'");
            }

            if (key.AsSpan().IndexOfAny(" \t") >= 0)
            {
                throw new CliException($"invalid env file ({file}): variable '{key}' contains whitespaces");
            }

            if ((value ?? find?.Invoke(key)) is { } known)
            {
                result.Add($"{key}={known}");
            }
        }

        return result;
    }
}
