using System.Text.RegularExpressions;

namespace SwarmNet.Features.Builds;

/// <summary>A value of <c>--chmod</c> such as <c>u=rwX,go+r</c>. As in BuildKit, no umask applies.</summary>
internal sealed partial record SymbolicMode(string Text)
{
    private const int Sticky = 0b001_000_000_000;
    private const int SetIds = 0b110_000_000_000;
    private const int Execute = 0b001_001_001;
    private const int User = 0b100_111_000_000;
    private const int Group = 0b010_000_111_000;
    private const int Others = 0b111;
    private const int All = User | Group | Others;

    /// <summary>Null if the text is not such a mode.</summary>
    public static SymbolicMode? Parse(string text) => text.Split(',').All(Clause().IsMatch) ? new(text) : null;

    /// <param name="original">A file's type and mode.</param>
    public ushort Apply(ushort original)
    {
        var isSearchable = (original & FileStatus.TypeBits) == FileStatus.Folder || (original & Execute) != 0;
        int mode = original;
        foreach (var clause in Text.Split(',').Select(text => Clause().Match(text)))
        {
            var classes = clause.Groups["who"].Value.Aggregate(0, (bits, letter) => bits | BitsOfClass(letter));
            var affected = classes == 0 ? All : classes;
            foreach (var action in clause.Groups["action"].Captures.Select(capture => capture.Value))
            {
                var bits = action[1..].Aggregate(0, (all, letter) => all | BitsOfPermission(letter, mode, isSearchable));
                bits &= classes == Others ? affected : affected | Sticky;
                mode = action[0] switch
                {
                    '+' => mode | bits,
                    '-' => mode & ~bits,
                    _ => (mode & ~affected) | bits,
                };
            }
        }

        return (ushort)mode;
    }

    private static int BitsOfClass(char letter) => letter switch
    {
        'u' => User,
        'g' => Group,
        'o' => Others,
        _ => All,
    };

    private static int BitsOfPermission(char letter, int mode, bool isSearchable) => letter switch
    {
        'r' => Execute << 2,
        'w' => Execute << 1,
        'x' => Execute,
        'X' => isSearchable ? Execute : 0,
        's' => SetIds,
        't' => Sticky,
        'u' => ((mode >> 6) & Others) * Execute,
        'g' => ((mode >> 3) & Others) * Execute,
        _ => (mode & Others) * Execute,
    };

    [GeneratedRegex(@"^(?<who>[ugoa]*)(?<action>[-+=]([ugo]|[rwxXst]*))+\z")]
    private static partial Regex Clause();
}
