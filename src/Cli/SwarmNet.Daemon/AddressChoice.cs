using System.Text.Json.Serialization;

namespace SwarmNet.Daemon;

/// <summary>
/// How one of a node's addresses was chosen, which decides what replaces it when the host loses it. The names are stored.
/// </summary>
[JsonConverter(typeof(JsonStringEnumConverter<AddressChoice>))]
internal enum AddressChoice
{
    /// <summary>The user gave the address itself. It does not follow the host.</summary>
    Fixed,

    /// <summary>The user named an interface. The address follows that interface.</summary>
    Interface,

    /// <summary>The user gave nothing. The address follows its interface, or else the route to the managers.</summary>
    Automatic,
}
