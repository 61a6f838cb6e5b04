using System.Collections.Immutable;
using SwarmNet.Features.Live;

namespace SwarmNet.Cli.Top;

/// <summary>The swarm as <see cref="LiveCalls.Watch"/> has told it so far: its rows by their IDs.</summary>
internal sealed record LiveSwarm(
    ImmutableDictionary<string, LiveNode> Nodes, ImmutableDictionary<string, LiveService> Services,
    ImmutableDictionary<string, LiveTask> Tasks, string Problem)
{
    public static LiveSwarm Empty { get; } = new([], [], [], "");

    public LiveSwarm After(LiveEvent news)
    {
        var before = news.Reset ? Empty : this;
        return new(Merge(before.Nodes, news.Nodes), Merge(before.Services, news.Services), Merge(before.Tasks, news.Tasks), news.Problem);

        ImmutableDictionary<string, T> Merge<T>(ImmutableDictionary<string, T> rows, List<T> changed)
            where T : LiveRow => rows.RemoveRange(news.Removed).SetItems(changed.Select(row => KeyValuePair.Create(row.ID, row)));
    }

    /// <summary>Of a node or a service; the ID itself when it is gone.</summary>
    public string NameOf(string id) => Nodes.GetValueOrDefault(id)?.Name ?? Services.GetValueOrDefault(id)?.Name ?? id;
}
