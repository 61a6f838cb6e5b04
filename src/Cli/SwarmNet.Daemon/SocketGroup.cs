using System.Globalization;

namespace SwarmNet.Daemon;

/// <summary>The group whose members may use the daemon's sockets.</summary>
internal static class SocketGroup
{
    private const string DefaultName = "swarmnet";

    /// <summary>Its number; null when none was asked for and there is none of the default name. Throws <see cref="FormatException"/> for an unknown one.</summary>
    /// <param name="name">A name or a number; null = the default.</param>
    /// <param name="groups">Lines of <c>group(5)</c>.</param>
    public static uint? Find(string? name, IEnumerable<string> groups)
    {
        if (uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return number;
        }

        var line = groups.Select(line => line.Split(':')).FirstOrDefault(fields => fields.Length >= 3 && fields[0] == (name ?? DefaultName));
        return line is not null ? uint.Parse(line[2], CultureInfo.InvariantCulture)
            : name is null ? null
            : throw new FormatException($"there is no group \"{name}\": make it with groupadd, or name another");
    }
}
