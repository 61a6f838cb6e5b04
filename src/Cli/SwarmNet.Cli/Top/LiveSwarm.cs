using System.Collections.Immutable;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Top;

/// <summary>The swarm as <c>GET /swarmnet/live</c> has told it so far: its rows by their ids.</summary>
internal sealed record LiveSwarm(ImmutableDictionary<string, Json> Nodes, ImmutableDictionary<string, Json> Services, ImmutableDictionary<string, Json> Tasks, string Problem)
{
    public static LiveSwarm Empty { get; } = new([], [], [], "");

    public LiveSwarm After(Json news)
    {
        var before = news.IsTrue("Reset") ? Empty : this;
        var removed = news.Items("Removed").ConvertAll(id => id.Text());
        return new(Merge(before.Nodes, "Nodes"), Merge(before.Services, "Services"), Merge(before.Tasks, "Tasks"), news.Text("Problem"));

        // Parsed anew, or each row would keep its whole event in memory.
        ImmutableDictionary<string, Json> Merge(ImmutableDictionary<string, Json> rows, string kind) =>
            rows.RemoveRange(removed).SetItems(news.Items(kind).Select(row => KeyValuePair.Create(row.Text("ID"), Json.Parse(row.Raw()))));
    }

    /// <summary>Of a node or a service; the id itself when it is gone.</summary>
    public string NameOf(string id) => Nodes.TryGetValue(id, out var row) || Services.TryGetValue(id, out row) ? row.Text("Name") : id;
}
