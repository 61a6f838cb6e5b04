using System.Text;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.CommandLine;

/// <summary>Reads what a user names into memory, up to a limit. A pipe or a device has no length to ask for beforehand.</summary>
internal static class BoundedInput
{
    /// <summary>More than any one request to a daemon can carry.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>An answer to a prompt, such as a password.</summary>
    public const int MaxLineLength = 64 << 10;

    /// <summary>Throws <see cref="CliException"/> above <paramref name="maxBytes"/>, a number of whole MiB.</summary>
    public static byte[] Bytes(Stream input, string name, int maxBytes = MaxBytes)
    {
        using var content = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (input.Read(buffer) is > 0 and var count)
        {
            content.Write(buffer, 0, count);
            if (content.Length > maxBytes)
            {
                throw new CliException($"{name} is larger than the limit of {maxBytes >> 20} MiB: check that it is the right file");
            }
        }

        return content.ToArray();
    }

    public static byte[] Bytes(string file, int maxBytes = MaxBytes)
    {
        using var input = File.OpenRead(file);
        return Bytes(input, file, maxBytes);
    }

    /// <summary>UTF-8, or what a byte order mark says.</summary>
    public static string Text(Stream input, string name) => TextFile.TryDecode(Bytes(input, name), out var text, out var line) ? text
        : throw new CliException($"{name}:{line}: this line is not valid UTF-8: save the file as UTF-8");

    public static string Text(string file)
    {
        using var input = File.OpenRead(file);
        return Text(input, file);
    }

    /// <summary>The first line of standard input, trimmed; empty when there is none.</summary>
    public static string Line(CliContext context)
    {
        using var reader = new StreamReader(context.OpenInput());
        var line = new StringBuilder();
        while (reader.Read() is not (-1 or '\n' or '\r') and var next)
        {
            if (line.Append((char)next).Length > MaxLineLength)
            {
                throw new CliException($"the answer on standard input is longer than the limit of {MaxLineLength} characters");
            }
        }

        return line.ToString().Trim();
    }
}
