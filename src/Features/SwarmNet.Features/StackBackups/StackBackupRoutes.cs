using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Identities;
using SwarmNet.Features.Sidecars;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.StackBackups;

/// <summary>Not Docker's: the leader's part of <c>stack backup</c>.</summary>
internal sealed class StackBackupRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    private IEnumerable<ApiRoute> All => [BackupCalls.Describe.Map((_, target) => Describe(target)), BackupCalls.Record.Map(RecordAsync)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new StackBackupRoutes(api.Cluster, api.Options.Time).All;

    private static BackupDescription Describe(StackState stack, StackContents contents)
    {
        var networks = TypedBodies.Capture((json, name) =>
            json.List(name, contents.Networks, static (json, network) => NetworkJson.Write(json, NetworkJson.AsRequested(network))));
        var data = contents.Files.ToLookup(one => one.File.Kind, one => EntryOf(one.Name, one.File));
        return new()
        {
            Stack = stack.Name,
            Swarm = stack.View.Cluster!.Id,
            Deployment = stack.Latest?.Number ?? 0,
            Project = contents.Project?.ToByteArray() ?? [],
            Identities = IdentityRoutes.Write(contents.Identities),
            Services = [.. contents.Services.Select(TypedBodies.EntryOf)],
            Finished = [.. FinishedServices.Of(stack)],
            Tunnels = TunnelRecord.Current(stack.View, stack.Name),
            Networks = [.. networks!.Value.EnumerateArray()],
            Secrets = [.. data["secret"]],
            Configs = [.. data["config"]],
            Files = [.. contents.FileSets.Select(one => new FilesPart { Path = one.Path, Pin = one.Set.Pin, IsWritable = one.IsWritable })],
            Warnings = [.. contents.Warnings],
        };
    }

    private static DataEntry EntryOf(string name, StoredFile file) => new()
    {
        Name = name,
        Labels = file.Annotations.Labels.Where(label => label.Key is not ("swarmnet.version" or "swarmnet.version-of"))
            .OrderBy(label => label.Key, StringComparer.Ordinal).ToDictionary(),
        Data = file.Data.ToByteArray(),
        Templating = TypedBodies.Capture((json, member) => CommonJson.Driver.Write(json, member, file.Templating)),
    };

    private static void AddData(BackupDescription description, StackState stack)
    {
        var inventory = new ProjectInventory(stack);
        var (used, unused) = (inventory.Used, inventory.Unused);
        description.Freeze = (long)used.Freeze.TotalMilliseconds;
        description.Gaps = new(used.Gaps);
        description.Unwritten = [.. used.Unwritten];
        description.OnlyRead = [.. used.OnlyRead];
        description.Volumes = [.. used.Included.Values.Select(copy => PlaceOf(copy) with { Active = inventory.ActiveOn([copy.Name]) })];
        description.Unused = [.. unused.Readable.Values.Select(copy => PlaceOf(copy) with { IsProven = unused.IsProven(copy) })];
        description.LeftOut = new(unused.LeftOut);

        PlacedVolume PlaceOf(VolumeCopy copy) => new()
        {
            Name = copy.Name,
            Node = copy.NodeName,
            NodeID = copy.NodeId,
            Address = stack.View.Nodes.Get(copy.NodeId)!.Status.Addr,
        };
    }

    private BackupDescription Describe(BackupTarget target)
    {
        var stack = new StackState(cluster().View, target.Name);
        if (RestoreRecord.Open(stack.View, stack.Name) is { } restore)
        {
            throw restore.Refusal();
        }

        var description = Describe(stack, new StackContents(stack)) with { CreatedAt = time.GetUtcNow() };
        AddData(description, stack);
        description.MixedVolumes = GivenUpRestores.Of(stack.View, stack.Name);
        if (description.MixedVolumes is { } mixed)
        {
            description.Warnings.Add($"this backup of {stack.Name} {mixed.Describe()}");
        }
        else if (RestoreRecord.Abandoned(stack.View, stack.Name) is { } abandoned)
        {
            description.Warnings.Add(abandoned.WarnOfMixedData());
        }

        if (description is { Services: [], Unused: [], LeftOut.Count: 0 })
        {
            throw new ApiException(404, $"nothing found in stack: {stack.Name}");
        }

        var isLocked = stack.View.Cluster!.Spec.EncryptionConfig?.AutoLockManagers == true;
        if (isLocked && !target.Plaintext && description.Secrets.Count > 0)
        {
            throw new ApiException(409, $"the swarm has autolock, and the archive would have the secrets of {stack.Name} in clear text: "
                + "pass --plaintext-secrets, and encrypt the archive");
        }

        return description;
    }

    private async Task RecordAsync(ApiRequest request, string name, CompletedBackup body)
    {
        if (body.Swarm != cluster().View.Cluster!.Id)
        {
            throw new ApiException(409, "the archive was made in another swarm, so it is not recorded as a backup of this one's stack");
        }

        var at = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(body.CreatedAt, 0, time.GetUtcNow().ToUnixTimeSeconds()));
        await StoreCommand.RunAsync(
            cluster().Control,
            transaction => BackupRecord.Change(transaction, name, last => last.BackedUpAt > at ? last : last with { BackedUpAt = at }),
            request.Aborted);
    }
}
