using System.Text.Json;
using Google.Protobuf;
using SwarmNet.Features.Sidecars;

namespace SwarmNet.Features.StackBackups;

/// <summary>The objects that a restore brings. Together they may exceed a log entry, so each is stored on a secret of its own.</summary>
/// <param name="Deployment">Its services refer to the other objects by name. <c>IsJob</c> marks those that had finished.</param>
internal sealed record RestoreOrder(DeploymentRecord Deployment)
{
    public List<ServiceIdentity> Identities { get; init; } = [];

    public List<TunnelUse> Tunnels { get; init; } = [];

    public List<NetworkSpec> Networks { get; init; } = [];

    public List<SecretSpec> Secrets { get; init; } = [];

    public List<ConfigSpec> Configs { get; init; } = [];

    public static string PrefixOf(string stack, string id) => InternalRecords.KeyOf(DeploymentRecords.PendingPrefix, $"{stack} {id}") + ":";

    public static RestoreOrder Load(StoreView view, string stack, string id)
    {
        var prefix = PrefixOf(stack, id);
        return new(view.Secrets.Get(prefix + "deployment")!.Deployment)
        {
            Identities = Parts("identity", ServiceIdentity.Parser),
            Tunnels = view.Secrets.Get(prefix + "tunnels") is { } tunnels ? TunnelRecord.Read(tunnels).Uses : [],
            Networks = Parts("network", NetworkSpec.Parser),
            Secrets = Parts("secret", SecretSpec.Parser),
            Configs = Parts("config", ConfigSpec.Parser),
        };

        List<T> Parts<T>(string kind, MessageParser<T> parser)
            where T : IMessage<T> => [.. view.Secrets.WithIdPrefix(prefix + kind).Select(part => parser.ParseFrom(part.Spec.Data))];
    }

    /// <summary>The stored form. The deployment keeps its images and files from being collected.</summary>
    public List<Secret> ToParts(string id)
    {
        var prefix = PrefixOf(Deployment.Stack, id);
        var tunnels = JsonSerializer.SerializeToUtf8Bytes(new(Deployment.Stack, Tunnels), TunnelRecordJson.Default.TunnelRecord);
        return
        [
            new(InternalRecords.New(prefix + "deployment", ByteString.CopyFromUtf8("-"))) { Deployment = Deployment },
            InternalRecords.New(prefix + "tunnels", ByteString.CopyFrom(tunnels)),
            .. Parts("identity", Identities), .. Parts("network", Networks), .. Parts("secret", Secrets), .. Parts("config", Configs),
        ];

        IEnumerable<Secret> Parts(string kind, IEnumerable<IMessage> values) =>
            values.Select((value, index) => InternalRecords.New($"{prefix}{kind}{index:d4}", value.ToByteString()));
    }
}
