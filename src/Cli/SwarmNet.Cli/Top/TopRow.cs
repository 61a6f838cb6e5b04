using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Top;

/// <summary>A line of the screen; the first cell is its name.</summary>
internal sealed record TopRow(Json Source, string[] Cells)
{
    public string Id { get; } = Source.Text("ID");

    public string Trouble { get; } = Source.Text("Trouble");
}
