using System.Text.Json;

namespace SwarmNet.Features.Planning;

/// <summary>How the API reads and shows objects. A plan reads each body in its own step, so that a bad one fails only that step.</summary>
/// <typeparam name="TBody">The body of a create request.</typeparam>
internal interface IPlanFormat<in TBody>
{
    string NameOf(TBody body);

    /// <summary>As it is written, for comparing it with a network that exists.</summary>
    NetworkSpec ReadNetwork(TBody body);

    /// <summary>As it would be created; null for a network of one host.</summary>
    NetworkSpec? ReadNewNetwork(TBody body, StoreView view);

    /// <summary>As it would be created in place of the network that has its name; null for a network of one host.</summary>
    NetworkSpec? ReadSuccessor(TBody body);

    SecretSpec ReadSecret(TBody body);

    ConfigSpec ReadConfig(TBody body);

    ServiceSpec ReadService(TBody body, List<string> warnings);

    void WriteService(Utf8JsonWriter json, string name, ServiceSpec spec);

    string DriverOf(Network network);

    /// <summary>Throws <see cref="ApiException"/> for a network that services cannot use.</summary>
    string NetworkId(StoreView view, string key);

    /// <summary>Whether a reader has thrown this because of a bad body.</summary>
    bool IsBadBody(Exception error);
}
