using SwarmNet.Features.Live;

namespace SwarmNet.Cli.Top;

/// <summary>A line of the screen; the first cell is its name.</summary>
internal sealed record TopRow(LiveRow Source, string[] Cells)
{
    public string Id { get; } = Source.ID;

    public string Trouble { get; } = Source.Trouble;
}
