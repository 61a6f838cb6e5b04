using System.Globalization;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>
/// The files that shrank while they were archived. An archive reports them in its last entry, a hard link to nothing. Any program that
/// unpacks it therefore gets all files, and then fails with an error that shows the link's text.
/// </summary>
internal sealed class ShrunkFiles
{
    // No file can have an extended attribute in this namespace.
    private const string Attribute = "swarmnet_shrunk.files";
    private const int MaxNames = 20;

    private readonly List<string> _names = [];

    public int Count { get; private set; }

    /// <summary>The error that an archive's entry reports; null for an ordinary entry.</summary>
    public static string? ReportIn(ArchiveEntry entry) =>
        entry.Type == ArchiveEntryType.HardLink && entry.Attributes.FirstOrDefault(one => one.Key == Attribute).Value is { } text
            ? Printable(Encoding.UTF8.GetString(text))
            : null;

    /// <summary>The error for an archive that ends at its first such file.</summary>
    public static string Describe(string name) => $"\"{Printable(name)}\" shrank while it was read: stop what writes to it, and try again";

    public void Add(string name)
    {
        Count++;
        if (_names.Count < MaxNames)
        {
            _names.Add(name);
        }
    }

    public string Describe()
    {
        var names = string.Join(", ", _names.Select(name => $"\"{Printable(name)}\""));
        var more = Count > _names.Count ? $" and {Count - _names.Count} more" : "";
        return $"{names}{more} shrank during the copy and may be incomplete: stop what writes there, and copy again";
    }

    public ArchiveEntry ToEntry() => new(ArchiveEntryType.HardLink, $"{_names[0]}.{Guid.NewGuid():N}")
    {
        LinkName = $"{Printable(_names[0])} shrank during the copy",
        Attributes = [new(Attribute, Encoding.UTF8.GetBytes(Describe()))],
    };

    private static string Printable(string text) => string.Concat(text.EnumerateRunes().Select(rune =>
        Rune.IsControl(rune) || Rune.GetUnicodeCategory(rune) == UnicodeCategory.Format ? "?" : rune.ToString()));
}
