using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Live;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Cli.Ui;

/// <summary>All that a browser can ask. Requests to the daemon are made anew: of the browser's they have an id, and no header, query or path.</summary>
/// <param name="http">The browser's request.</param>
/// <param name="client">Has the session's rights; the daemon decides by them.</param>
/// <param name="ended">The browser has left, or its session is over.</param>
internal sealed class PageCall(HttpContext http, EngineClient client, CancellationToken ended)
{
    public const int MaxBodyBytes = 1 << 20;

    /// <summary>Each answer has this server's clock, in milliseconds.</summary>
    public const string ClockHeader = "Swarmnet-Clock";

    /// <summary>A change that has not begun at this time of that clock is refused.</summary>
    public const string DeadlineHeader = "Swarmnet-Deadline";

    private const int MaxWaitMilliseconds = 10_000;

    /// <summary>Changes at a time, in the process: a short Compose file may stand for 64 MiB.</summary>
    private static readonly SemaphoreSlim s_changes = new(4);

    /// <param name="path">The segments after <c>/api</c>.</param>
    public Task AnswerAsync(string[] path) => (http.Request.Method, path) switch
    {
        ("GET", ["whoami"]) => PassAsync(AccessCalls.WhoAmI.Pattern),
        ("GET", ["live"]) => PassAsync(LiveCalls.Watch.Pattern, LiveCalls.Watch.MediaType),
        ("GET", ["traffic"]) => PassAsync(TrafficCalls.OfSwarm.Pattern),
        ("GET", ["why", ("node" or "service" or "task") and var kind, var id]) =>
            PassAsync(WhyCalls.OfName.PathOf(new(Checked(id), Type: kind))),
        ("GET", ["reaches", var from, var server]) => ReachesAsync(Checked(from), Checked(server)),
        ("GET", ["volumes"]) => PassAsync(VolumeCalls.List.Pattern),
        ("GET", ["stats", .. var ids]) => PassAsync(ClusterCalls.TaskStats.PathOf(new(string.Join(',', ids.Select(Checked))))),
        ("GET", ["node", var id]) => PassAsync($"/nodes/{Checked(id)}"),
        ("GET", ["drain-warnings", var id]) => PassAsync(VolumeCalls.DrainWarnings.PathOf(Checked(id))),
        ("POST", ["restart", var id]) => ChangeAsync((change, _) => change.Run("service", "restart", Checked(id))),
        ("GET", ["rollback", var id]) => PreviewRollbackAsync(Checked(id)),
        ("POST", ["rollback", var id]) => ChangeAsync((change, body) => change.RollBack(Checked(id), body)),
        ("POST", [("drain" or "active") and var availability, var id]) =>
            ChangeAsync((change, _) => change.Run("node", "update", "--availability", availability, Checked(id))),
        ("GET", ["history", var id]) => PassAsync(WhyCalls.History.PathOf(Checked(id))),
        ("GET", ["logs", ("service" or "task") and var kind, var id]) =>
            PassAsync(
                $"/{kind}s/{Checked(id)}/logs?stdout=1&stderr=1&follow=1&timestamps=1&details=1&tail=1000", "application/octet-stream"),
        ("GET", ["terminal", var id]) when http.WebSockets.IsWebSocketRequest => PageTerminal.RunAsync(http, client, Checked(id), ended),
        ("POST", ["scale", var id]) => ChangeAsync((change, body) => change.Scale(Checked(id), body)),
        ("POST", ["plan"]) => ChangeAsync((change, body) => change.Plan(body)),
        ("POST", ["deploy"]) => ChangeAsync((change, body) => change.Deploy(body)),
        _ => throw PageHttp.Refusal(404, "page not found"),
    };

    private static string Checked(string id) => id.Length is > 0 and <= 128 && id.All(char.IsAsciiLetterOrDigit) ? id : throw PageHttp.Refusal(400, "expected an id of letters and digits");

    private async Task PassAsync(string target, string contentType = "application/json")
    {
        if (http.WebSockets.IsWebSocketRequest)
        {
            await PageStream.RunAsync(http, client, target, ended);
            return;
        }

        using var answer = await client.GetAsync(target, ended);
        await using var body = await answer.Content.ReadAsStreamAsync(ended);
        http.Response.ContentType = contentType;
        await http.Response.Body.FlushAsync(ended);
        await body.CopyToAsync(http.Response.Body, ended);
    }

    /// <summary>As <c>why NAME --from CLIENT</c>, with the name of a service.</summary>
    private async Task ReachesAsync(string clientId, string serverId)
    {
        var name = (await OwnThread.RunAsync(() => client.Get<EngineService>($"/services/{serverId}"))).Name;
        await PassAsync(WhyCalls.OfName.PathOf(new(name, clientId)));
    }

    private async Task PreviewRollbackAsync(string id) =>
        await http.AnswerAsync(PageRollback.Of(await OwnThread.RunAsync(() => client.Get<EngineService>($"/services/{id}"))));

    /// <summary>How long a change may still wait before it begins. The page sets its deadline by this server's clock.</summary>
    private TimeSpan TimeLeft() => long.TryParse(http.Request.Headers[DeadlineHeader], CultureInfo.InvariantCulture, out var deadline)
        ? TimeSpan.FromMilliseconds(Math.Min(Math.Max(deadline, 0) - Environment.TickCount64, MaxWaitMilliseconds))
        : TimeSpan.FromMilliseconds(MaxWaitMilliseconds);

    /// <summary>What has begun is finished, also when the browser leaves.</summary>
    private async Task ChangeAsync(Func<PageChange, Json, JsonObject> work)
    {
        var body = await http.ReadAsync(MaxBodyBytes);

        // The daemon would refuse too, but only after the file has been read here.
        if ((await OwnThread.RunAsync(() => client.Call(AccessCalls.WhoAmI))).Role == "read-only")
        {
            throw PageHttp.Refusal(403, "this session is read-only: changes take swarm ui --write, and a role that allows them");
        }

        var left = TimeLeft();
        if (left < TimeSpan.Zero || !await s_changes.WaitAsync(left, ended))
        {
            throw PageHttp.Refusal(408, "this change could not begin in time, so nothing was done: try again");
        }

        JsonObject answer;
        try
        {
            using var change = new PageChange(client);
            answer = await OwnThread.RunAsync(() => work(change, body));
        }
        finally
        {
            s_changes.Release();
        }

        await http.AnswerAsync(answer);
    }
}
