using System.Text;
using SwarmNet.Gossip.Simulator;
using SwarmNet.Gossip.Tables;
using static SwarmNet.Gossip.Tests.Tables.TablePool;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>A simulated member, and one table of one network on it.</summary>
internal sealed class TableNode(SimulatedNode swim, TableDelegates delegates)
{
    public SimulatedNode Swim { get; } = swim;

    /// <summary>To look at; change it by <see cref="Run"/>.</summary>
    public TableCore Core { get; } = delegates.Attach(swim.Core);

    public string Name => Swim.Self.Name;

    public Network? Network => Core.Context.Networks.GetValueOrDefault(Net);

    /// <summary>The table, like "a=1 b=2".</summary>
    public string Text => TextOf(Core.Visible(Net, Table).ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetString(entry.Value.Span)));

    public string? this[string key] => Network?.Find(Table, key) is { IsVisible: true } row ? Encoding.UTF8.GetString(row.Entry.Value.Span) : null;

    public static string TextOf(Dictionary<string, string> rows) => string.Join(' ', rows.Select(row => $"{row.Key}={row.Value}").Order(StringComparer.Ordinal));

    public List<TableEvent> Watch()
    {
        List<TableEvent> events = [];
        Core.Rows.Changed += events.Add;
        return events;
    }

    public void Run(Action<TableCore> command) => Swim.Run(_ => command(Core));

    public void JoinNetwork() => Run(core => core.Attachments.Join(Net));

    public void LeaveNetwork() => Run(core => core.Attachments.Leave(Net));

    public void Set(string key, string value) => Run(this[key] is null
        ? core => core.Entries.Create(Net, Table, key, Encoding.UTF8.GetBytes(value))
        : core => core.Entries.Update(Net, Table, key, Encoding.UTF8.GetBytes(value)));

    public void Delete(string key) => Run(core => core.Entries.Delete(Net, Table, key));
}
