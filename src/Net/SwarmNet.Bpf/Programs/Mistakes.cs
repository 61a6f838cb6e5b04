namespace SwarmNet.Bpf.Programs;

/// <summary>
/// What a program's C# says and its instructions would not do. Operators and static methods have no program at hand, so they tell the one
/// that their thread is writing. Whether a suspicion is a mistake shows only when the program is loaded.
/// </summary>
internal sealed class Mistakes
{
    [ThreadStatic]
    private static WeakReference<Mistakes>? _current;

    private readonly List<(object Subject, string Text, int NextStatement)> _suspicions = [];
    private readonly List<(Func<BpfProgramType, bool> Applies, string Text)> _wrongTypes = [];
    private readonly List<(string File, int Line)> _statements = [];

    public int Statements => _statements.Count;

    private static Mistakes? Current => _current is not null && _current.TryGetTarget(out Mistakes? mistakes) ? mistakes : null;

    /// <summary>Notes a condition that is a mistake unless it is dismissed, or a value that is one unless a statement uses it.</summary>
    public static void Suspect(object subject, string text)
    {
        if (Current is { } mistakes)
        {
            mistakes._suspicions.Add((subject, text, mistakes._statements.Count));
        }
    }

    public static void Dismiss(Condition condition)
    {
        if (Current?._suspicions is { } all && all.FindLastIndex(one => ReferenceEquals(one.Subject, condition)) is >= 0 and int index)
        {
            all.RemoveAt(index);
        }
    }

    public static string Place(string file, int line) => $"{file[(file.LastIndexOfAny(['/', '\\']) + 1)..]}:line {line}";

    public void MakeCurrent() => (_current ??= new(this)).SetTarget(this);

    public void NoteStatement(string file, int line)
    {
        MakeCurrent();
        _statements.Add((file, line));
    }

    public void RefuseTypes(Func<BpfProgramType, bool> applies, string text) => _wrongTypes.Add((applies, text));

    /// <summary>The first mistake of the program as one of this type; null if it has none.</summary>
    public string? Find(BpfProgramType type)
    {
        // What follows the last statement may belong to the next program, such as the initializer of one of its fields.
        (_, string? text, int next) =
            _suspicions.Find(one => one.NextStatement < _statements.Count && one.Subject is not Value { IsUsed: true });
        return text is null
            ? _wrongTypes.Find(one => one.Applies(type)).Text
            : $"just before {Place(_statements[next].File, _statements[next].Line)}, {text}";
    }
}
