using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The newline-separated JSON messages of load, import and pull.</summary>
internal static class JsonMessages
{
    public static void Print(Stream body, TextWriter output, bool quiet, Action<ProgressMessage>? onMessage = null)
    {
        using var reader = new StreamReader(body);
        while (reader.ReadLine() is { } line)
        {
            if (line.Trim().Length == 0)
            {
                continue;
            }

            var message = Json.Parse(line).Read<ProgressMessage>();
            if (message.Error is { Length: > 0 } error)
            {
                throw new CliException(error);
            }

            onMessage?.Invoke(message);
            if (quiet)
            {
                continue;
            }

            if (message.Stream is { Length: > 0 } stream)
            {
                output.Write(stream);
            }
            else if (message.Status is { Length: > 0 } status && message.Progress.Total is null)
            {
                output.WriteLine(message.Id is { Length: > 0 } id ? $"{id}: {status}" : status);
            }
        }
    }
}
