using System.Globalization;
using Docker.DotNet.Models;

namespace SwarmNet.Cli.Specs;

/// <summary>What <c>--secret</c> or <c>--config</c> gives a task: the object's name and the file it becomes.</summary>
/// <param name="Source">Name of the secret or config.</param>
/// <param name="Target">File name in the task.</param>
/// <param name="Uid">Owner.</param>
/// <param name="Gid">Group.</param>
/// <param name="Mode">Permission bits.</param>
internal sealed record FileReference(string Source, string Target, string Uid, string Gid, uint Mode)
{
    /// <summary>The local file with its new content (<c>file=PATH</c>); empty for none.</summary>
    public string File { get; init; } = "";

    /// <summary>Whether a target, an owner or a mode was given.</summary>
    public bool IsPlaced { get; init; }

    /// <summary>Reads <c>name</c> or <c>source=name,target=file,uid=0,gid=0,mode=0444</c>.</summary>
    /// <param name="text">The flag's value.</param>
    /// <param name="kind"><c>secret</c> or <c>config</c>, for error texts.</param>
    public static FileReference Parse(string text, string kind = "secret")
    {
        var fields = Csv.Fields(text);
        if (fields.Count == 1 && !fields[0].Contains('=', StringComparison.Ordinal))
        {
            return new FileReference(fields[0], fields[0], "0", "0", 0x124);
        }

        string source = "", target = "", uid = "0", gid = "0", file = "";
        var isPlaced = false;
        uint mode = 0x124;
        foreach (var field in fields)
        {
            var key = KeyValue.Cut(field, out var value);
            if (value is null || key.Length == 0)
            {
                throw new FormatException($"invalid field '{field}' must be a key=value pair");
            }

            isPlaced |= key.ToLowerInvariant() is "target" or "uid" or "gid" or "mode";
            switch (key.ToLowerInvariant())
            {
                case "source" or "src":
                    source = value;
                    break;
                case "target":
                    target = value;
                    break;
                case "file":
                    file = value.Length > 0 ? value : throw new FormatException("file needs a path, or - for STDIN");
                    break;
                case "uid":
                    uid = value;
                    break;
                case "gid":
                    gid = value;
                    break;
                case "mode":
                    mode = ParseMode(value);
                    break;
                default:
                    throw new FormatException($"invalid field in {kind} request: {key}");
            }
        }

        return source.Length == 0
            ? throw new FormatException("source is required")
            : new FileReference(source, target.Length > 0 ? target : source, uid, gid, mode) { File = file, IsPlaced = isPlaced };
    }

    /// <summary>The reference to a secret in a spec.</summary>
    public SecretReference ToSecret(string id) => new() { File = new() { Name = Target, UID = Uid, GID = Gid, Mode = Mode }, SecretID = id, SecretName = Source };

    /// <summary>The reference to a config in a spec.</summary>
    public SwarmConfigReference ToConfig(string id) => new() { File = new() { Name = Target, UID = Uid, GID = Gid, Mode = Mode }, ConfigID = id, ConfigName = Source };

    private static uint ParseMode(string text)
    {
        try
        {
            // Base by prefix, as Go's ParseUint with base 0: a leading zero is octal.
            return text switch
            {
                ['0', 'x' or 'X', ..] => Convert.ToUInt32(text[2..], 16),
                ['0', 'o' or 'O', ..] => Convert.ToUInt32(text[2..], 8),
                ['0', 'b' or 'B', ..] => Convert.ToUInt32(text[2..], 2),
                ['0', _, ..] => Convert.ToUInt32(text, 8),
                _ => uint.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture),
            };
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
        {
            throw new FormatException($"invalid mode specified: strconv.ParseUint: parsing {Formatting.GoText.Quote(text)}: invalid syntax");
        }
    }
}
