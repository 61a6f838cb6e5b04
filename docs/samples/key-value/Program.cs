// A replicated key-value store. Start the first members side by side, all with the same list. One that loses its folder then joins the
// others again; with only itself in the list it would found a second cluster. Later members name any that run.
//
//   for n in 1 2 3; do
//     key-value --urls http://127.0.0.1:800$n --Raft:Address 127.0.0.1:700$n --Raft:Directory member$n --Raft:Certificates None \
//       --Raft:Members 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003 &
//   done
//   curl -X PUT --data blue 127.0.0.1:8001/keys/colour; curl 127.0.0.1:8002/keys/colour
//   curl -X DELETE 127.0.0.1:8001/members/127.0.0.1:7002
//
// The HTTP front authenticates nobody. Between hosts, give Raft certificates instead of None.
using System.Collections.Immutable;
using System.Text.Json;
using SwarmNet.Raft;

var builder = WebApplication.CreateSlimBuilder(args);
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1 << 20);
builder.Services.AddRaftCluster<Store, bool>(builder.Configuration.GetSection("Raft"));
var app = builder.Build();

app.Use(async (context, next) =>
{
    try
    {
        await next(context);
    }
    catch (RaftException error)
    {
        // Putting and deleting may be repeated, so a client retries after 503 even if the outcome is unknown.
        context.Response.StatusCode = error is RaftMembershipException ? 409 : 503;
        await context.Response.WriteAsync(error.Message);
    }
});

// Any member takes any request. After ReadIndexAsync, this member has every write that was acknowledged anywhere.
app.MapGet("/keys/{key}", async (string key, RaftCluster<bool> cluster, Store store, CancellationToken aborted) =>
{
    await cluster.ReadIndexAsync(aborted);
    return store.Find(key) is { } value ? Results.Bytes(value) : Results.NotFound();
});
app.MapPut("/keys/{key}", async (string key, Stream body, RaftCluster<bool> cluster, CancellationToken aborted) =>
{
    using var value = new MemoryStream();
    await body.CopyToAsync(value, aborted);
    return await cluster.ProposeAsync(Store.Command(key, value.ToArray()), aborted) ? Results.NoContent() : Results.Created();
});
app.MapDelete("/keys/{key}", async (string key, RaftCluster<bool> cluster, CancellationToken aborted) =>
    await cluster.ProposeAsync(Store.Command(key, null), aborted) ? Results.NoContent() : Results.NotFound());

app.MapGet("/members", (RaftCluster<bool> cluster) => new { cluster.ClusterId, cluster.Leader, cluster.Members });
app.MapDelete("/members/{address}", async (string address, RaftCluster<bool> cluster, CancellationToken aborted) =>
{
    if (!cluster.Members.Any(member => member.Address == address))
    {
        return Results.NotFound();
    }

    await cluster.RemoveAsync(address, aborted);
    return Results.NoContent();
});
app.MapPost("/snapshot", async (RaftCluster<bool> cluster, CancellationToken aborted) => await cluster.TakeSnapshotAsync(aborted));
app.MapHealthChecks("/health");
app.Run();

/// <summary>The state machine. Its dictionary is immutable, so that requests and snapshots read it without a lock.</summary>
internal sealed class Store : IStateMachine<bool>
{
    private volatile ImmutableDictionary<string, byte[]> _values = ImmutableDictionary<string, byte[]>.Empty;

    /// <summary>Sets a key, or deletes it if the value is null.</summary>
    public static byte[] Command(string key, byte[]? value) => JsonSerializer.SerializeToUtf8Bytes(KeyValuePair.Create(key, value));

    public byte[]? Find(string key) => _values.GetValueOrDefault(key);

    /// <summary>Returns whether the key existed.</summary>
    public bool Apply(ulong index, ReadOnlySpan<byte> command)
    {
        var (key, value) = JsonSerializer.Deserialize<KeyValuePair<string, byte[]?>>(command);
        var existed = _values.ContainsKey(key);
        _values = value is null ? _values.Remove(key) : _values.SetItem(key, value);
        return existed;
    }

    public Action<Stream> CaptureSnapshot()
    {
        var values = _values;
        return snapshot => JsonSerializer.Serialize(snapshot, values);
    }

    public void RestoreSnapshot(ulong index, Stream snapshot) =>
        _values = JsonSerializer.Deserialize<ImmutableDictionary<string, byte[]>>(snapshot)!;
}
