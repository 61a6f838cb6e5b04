using System.Globalization;

namespace SwarmNet.Grammar.Labels;

/// <summary>A label that names the port of a health check, and for HTTP its path.</summary>
public sealed class ProbeLabel : LabelDefinition
{
    private const int MaxLength = 2048;

    private readonly bool _hasPath;

    internal ProbeLabel(string name, bool hasPath)
        : base(name) => _hasPath = hasPath;

    /// <inheritdoc/>
    public override string TypeName => _hasPath ? "port/path" : "port";

    /// <inheritdoc/>
    public override string Expected => _hasPath ? "PORT[/PATH], such as 8080/healthz" : "a port from 1 to 65535";

    /// <inheritdoc/>
    public override bool Accepts(string text) => Parse(text) is not null;

    /// <summary>The port, and the path with its first slash; null for a wrong value.</summary>
    public (int Port, string Path)? Parse(string text)
    {
        var parts = text.Split('/', _hasPath ? 2 : 1);
        return text.Length <= MaxLength && text.All(c => c is > ' ' and <= '~' and not '#')
            && ushort.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
                ? (port, "/" + parts.ElementAtOrDefault(1))
                : null;
    }
}
