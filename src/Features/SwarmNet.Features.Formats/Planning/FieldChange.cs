using System.Text.Json.Serialization;

namespace SwarmNet.Features.Planning;

/// <summary>One field that differs.</summary>
/// <param name="Field">Its path in the API's JSON; members of lists and maps are named in brackets.</param>
/// <param name="From">A string as it is, anything else as JSON; null when absent.</param>
/// <param name="To">Likewise.</param>
/// <param name="Restarts">Tasks are replaced because of it.</param>
internal sealed record FieldChange(
    string Field,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? From = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? To = null,
    bool Restarts = false);
