namespace SwarmNet.Features.Planning;

/// <summary>What a plan says about one object; the package's README describes the fields.</summary>
internal sealed class PlanStep(string kind, string name)
{
    public string Kind => kind;

    public string Name => name;

    public string Id { get; set; } = "";

    public ulong Version { get; set; }

    public string Action { get; set; } = "create";

    public List<FieldChange> Changes { get; set; } = [];

    public TaskForecast Tasks { get; set; } = new();

    public bool JobRunsAgain { get; set; }

    /// <summary>The services that stop while this network is created again.</summary>
    public List<string> Users { get; } = [];

    public List<string> Moves { get; } = [];

    public List<string> Warnings { get; } = [];

    public string Error { get; set; } = "";
}
