using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Live;

namespace SwarmNet.Cli.Top;

/// <summary>Where somebody is on the screen, and what keys do. It does nothing itself: for a key it names the command that they would have typed.</summary>
internal sealed class TopScreen
{
    private const int MaxTyped = 100;

    private (TopTable Table, TopRow Row, string Filter)? _parent;
    private (string Text, Func<string, string[]?>? Answer)? _question;
    private string _typed = "";
    private int _index;

    public TopTable Table { get; private set; } = TopTable.Services;

    public string Filter { get; private set; } = "";

    /// <summary>Those in trouble first, then by name.</summary>
    public List<TopRow> Rows { get; private set; } = [];

    /// <summary>It stays the same object while rows come, go and move.</summary>
    public TopRow? Selected { get; private set; }

    /// <summary>The name of the service or node whose tasks are shown.</summary>
    public string? Parent => _parent?.Row.Cells[0];

    /// <summary>The open question with what was typed to it.</summary>
    public string? Prompt => _question is { } question ? question.Text + _typed : null;

    public bool HasEnded { get; private set; }

    public void Show(LiveSwarm swarm, DateTimeOffset now)
    {
        Rows =
        [
            .. Table.Rows(swarm, now)
                .Where(row => _parent is not { Row.Id: var id } || (row.Source is LiveTask task && (task.Service == id || task.Node == id)))
                .Where(row => row.Cells.Append(row.Trouble).Any(cell => cell.Contains(Filter, StringComparison.OrdinalIgnoreCase)))
                .OrderBy(row => row.Trouble.Length == 0).ThenBy(row => row.Cells[0], NaturalOrder.Instance),
        ];
        var selected = Selected?.Id;
        Select(Rows.FindIndex(row => row.Id == selected) is >= 0 and var index ? index : _index);
    }

    /// <summary>Takes a key of <see cref="TopKeys"/>; the arguments of the command to run for it, if any. <see cref="Show"/> follows.</summary>
    public string[]? Press(string key, int pageRows)
    {
        if (_question is { } question)
        {
            return Type(key, question.Answer);
        }

        HasEnded |= key is "q" or "interrupt";
        Select(key switch
        {
            "up" or "k" => _index - 1,
            "down" or "j" => _index + 1,
            "page up" => _index - pageRows,
            "page down" => _index + pageRows,
            "home" or "g" => 0,
            "end" or "G" => Rows.Count,
            _ => _index,
        });
        switch (key)
        {
            case "1" or "2" or "3" or "tab":
                Open(TopTable.All[key == "tab" ? (Array.IndexOf(TopTable.All, Table) + 1) % TopTable.All.Length : key[0] - '1'], null);
                return null;
            case "enter" when Table != TopTable.Tasks && Selected is not null:
                Open(TopTable.Tasks, (Table, Selected, Filter));
                return null;
            case "escape" when Filter.Length == 0 && _parent is { } parent:
                ((Table, Selected, Filter), _parent) = (parent, null);
                return null;
            case "escape" or "/":
                Filter = "";
                return key == "/" ? Ask("Filter: ", null) : null;
            default:
                return Selected is { } row ? Act(key, row.Id, row.Cells[0]) : null;
        }
    }

    private string[]? Act(string key, string id, string name) => (key, Table.Type) switch
    {
        ("w" or "enter", _) => ["why", "--type", Table.Type, id],
        ("D", _) => ["doctor"],
        ("l", "service" or "task") => ["service", "logs", "--follow", "--tail", "100", id],
        ("e", "service") => ["service", "exec", "-it", id, "--", "sh"],
        ("e", "task") => ["exec", "-it", id, "sh"],
        ("u", "service") => ["service", "stats", id],
        ("u", "task") => ["stats", id],
        ("s", "service") => Ask($"Replicas of {name}: ", count => count.Length > 0 ? ["service", "scale", "--detach", $"{name}={count}"] : null),
        ("d", "node") => Ask($"Drain {name}? Its tasks stop. [y/N] ", answer => answer is "y" or "yes" ? ["node", "update", "--detach", "--availability", "drain", id] : null),
        ("a", "node") => Ask($"Activate {name}? [y/N] ", answer => answer is "y" or "yes" ? ["node", "update", "--availability", "active", id] : null),
        _ => null,
    };

    /// <summary>Without an answer's use, what is typed is the filter.</summary>
    private string[]? Ask(string text, Func<string, string[]?>? answer)
    {
        (_question, _typed) = ((text, answer), "");
        return null;
    }

    private string[]? Type(string key, Func<string, string[]?>? answer)
    {
        _typed = key switch
        {
            "escape" or "interrupt" => "",
            "backspace" when _typed.Length > 0 => _typed[..^1],
            [_] when _typed.Length < MaxTyped => _typed + key,
            _ => _typed,
        };
        Filter = answer is null ? _typed : Filter;
        _question = key is "enter" or "escape" or "interrupt" ? null : _question;
        return key == "enter" ? answer?.Invoke(_typed) : null;
    }

    private void Open(TopTable table, (TopTable, TopRow, string)? parent) => (Table, _parent, Filter, Selected, _index) = (table, parent, "", null, 0);

    private void Select(int index)
    {
        _index = Math.Max(0, Math.Min(index, Rows.Count - 1));
        Selected = Rows.ElementAtOrDefault(_index);
    }
}
