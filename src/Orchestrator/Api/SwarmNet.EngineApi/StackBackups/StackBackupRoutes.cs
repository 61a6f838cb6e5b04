using System.Text.Json;
using Google.Protobuf;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Projects;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.StackBackups;

/// <summary>Not Docker's: the leader's part of <c>stack backup</c>.</summary>
internal sealed class StackBackupRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/swarmnet/stacks/{name}/backup", DescribeAsync),
        new("POST", "/swarmnet/stacks/{name}/record-backup", RecordAsync),
    ];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new StackBackupRoutes(api.Cluster, api.Options.Time).All);

    /// <summary>Writes a list of objects, of which <paramref name="writeFields"/> gives the members.</summary>
    public static void WriteObjects<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> writeFields) =>
        json.List(name, items, (_, item) =>
        {
            json.WriteStartObject();
            writeFields(item);
            json.WriteEndObject();
        });

    private static void WriteContents(Utf8JsonWriter json, StackContents contents)
    {
        json.WriteBase64String("Project", contents.Project?.ToByteArray());
        IdentityRoutes.Write(json, contents.Identities);
        WriteObjects(json, "Services", contents.Services, spec => ServiceSpecJson.Write(json, "Spec", spec));
        json.List("Networks", contents.Networks, static (json, network) => NetworkJson.Write(json, NetworkJson.AsRequested(network)));
        WriteObjects(json, "Secrets", contents.Files.Where(one => one.File.Kind == "secret"), one => WriteFile(json, one.Name, one.File));
        WriteObjects(json, "Configs", contents.Files.Where(one => one.File.Kind == "config"), one => WriteFile(json, one.Name, one.File));
        WriteObjects(json, "Files", contents.FileSets, files =>
        {
            json.WriteString("Path", files.Path);
            json.WriteString("Pin", files.Set.Pin);
            json.TrueIfSet("IsWritable", files.IsWritable);
        });
    }

    private static void WriteFile(Utf8JsonWriter json, string name, StoredFile file)
    {
        json.WriteString("Name", name);
        json.Map("Labels", file.Annotations.Labels.Where(label => label.Key is not ("swarmnet.version" or "swarmnet.version-of")));
        json.WriteBase64String("Data", file.Data.Span);
        CommonJson.Driver.Write(json, "Templating", file.Templating);
    }

    private static void WriteVolumes(Utf8JsonWriter json, StoreView view, StackVolumes volumes)
    {
        json.WriteNumber("Freeze", (long)volumes.Freeze.TotalMilliseconds);
        json.Map("Gaps", volumes.Gaps);
        json.StringList("Unwritten", volumes.Unwritten);
        json.StringList("OnlyRead", volumes.OnlyRead);
        WriteObjects(json, "Volumes", volumes.Included.Values, copy =>
        {
            WritePlace(json, view, copy);
            json.StringList("Active", volumes.ActiveUsersOf(copy.Name).Select(service => service.Spec.Annotations.Name));
        });
    }

    private static void WriteUnused(Utf8JsonWriter json, StoreView view, UnusedVolumes unused)
    {
        json.Map("LeftOut", unused.LeftOut);
        WriteObjects(json, "Unused", unused.Readable.Values, copy =>
        {
            WritePlace(json, view, copy);
            json.TrueIfSet("IsProven", unused.IsProven(copy));
        });
    }

    private static void WritePlace(Utf8JsonWriter json, StoreView view, VolumeCopy copy)
    {
        json.WriteString("Name", copy.Name);
        json.WriteString("Node", copy.NodeName);
        json.WriteString("NodeID", copy.NodeId);
        json.WriteString("Address", view.Nodes.Get(copy.NodeId)!.Status.Addr);
    }

    /// <summary>Changes nothing. The answer has the data of the stack's secrets.</summary>
    private Task DescribeAsync(ApiRequest request)
    {
        var stack = new StackState(cluster().View, request["name"]);
        var (contents, swarm) = (new StackContents(stack), stack.View.Cluster!);
        if (swarm.Spec.EncryptionConfig?.AutoLockManagers == true && !request.QueryBool("plaintext")
            && contents.Files.Any(one => one.File.Kind == "secret"))
        {
            throw new ApiException(409, $"the swarm has autolock, and the archive would have the secrets of {stack.Name} in clear text: "
                + "pass --plaintext-secrets, and encrypt the archive");
        }

        var volumes = new StackVolumes(stack);
        var (unused, takesUnused) = (new UnusedVolumes(stack, volumes), request.QueryBool("unused"));
        var omissions = (takesUnused ? [] : unused.Readable.Keys.Concat(unused.LeftOut.Keys))
            .Select(name => $"{name} is left out: no service uses it, and this client is of an earlier release");
        return request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteString("Stack", stack.Name);
            json.WriteString("Swarm", swarm.Id);
            json.WriteString("CreatedAt", time.GetUtcNow());
            json.WriteNumber("Deployment", stack.Latest?.Number ?? 0);
            WriteContents(json, contents);
            WriteVolumes(json, stack.View, volumes);
            json.StringList("Finished", FinishedServices.Of(stack));
            json.StringList("Warnings", contents.Warnings.Concat(omissions));
            if (takesUnused)
            {
                WriteUnused(json, stack.View, unused);
            }

            json.WriteEndObject();
        });
    }

    private async Task RecordAsync(ApiRequest request)
    {
        var (name, body) = (request["name"], await request.ReadObjectAsync("RecordBackupRequest"));
        if (body.String("Swarm") != cluster().View.Cluster!.Id)
        {
            throw new ApiException(409, "the archive was made in another swarm, so it is not recorded as a backup of this one's stack");
        }

        var at = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(body.Int64("CreatedAt"), 0, time.GetUtcNow().ToUnixTimeSeconds()));
        await StoreCommand.RunAsync(
            cluster().Control,
            transaction => BackupRecord.Change(transaction, name, last => last.BackedUpAt > at ? last : last with { BackedUpAt = at }),
            request.Aborted);
        await request.WriteEmptyAsync(204);
    }
}
