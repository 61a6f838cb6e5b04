using System.Text.Json.Serialization;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace SwarmNet.Features.Planning;

/// <summary>What a plan says about one object.</summary>
/// <param name="Kind"><c>network</c>, <c>secret</c>, <c>config</c> or <c>service</c>.</param>
/// <param name="Name">The object's name.</param>
internal sealed record PlanStep(string Kind = "", string Name = "")
{
    /// <summary>Empty if the object does not exist.</summary>
    [JsonPropertyName("ID")]
    public string Id { get; set; } = "";

    public ulong Version { get; set; }

    /// <summary>
    /// <c>create</c>, <c>update</c>, <c>remove</c>, <c>recreate</c>, or <c>none</c> if nothing differs. An existing network is updated only
    /// if its policy labels differ. Its other differences are warnings, or an error if it would stay less confined.
    /// </summary>
    public string Action { get; set; } = "create";

    /// <summary>Spelling out a default is no change. Reordering a list is one, because it replaces tasks.</summary>
    public List<FieldChange> Changes { get; set; } = [];

    public TaskForecast Tasks { get; set; } = new();

    [JsonIgnore(Condition = WhenWritingDefault)]
    public bool JobRunsAgain { get; set; }

    /// <summary>The services that stop while this network is created again.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Users { get; set; } = [];

    /// <summary>The services outside the request that move to a new version. Their tasks are not forecast.</summary>
    public List<string> Moves { get; set; } = [];

    public List<string> Warnings { get; set; } = [];

    /// <summary>The refusal of the real call. Services that use a refused object are planned as if it existed.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Error { get; set; } = "";
}
