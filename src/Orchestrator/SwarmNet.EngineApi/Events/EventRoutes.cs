using System.Buffers;
using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Events;

/// <summary>
/// <c>GET /events</c>: one JSON object per line, the past if there is a <c>since</c> or <c>until</c>, then what happens until <c>until</c>.
/// </summary>
internal sealed class EventRoutes(EventLog log, TimeProvider time)
{
    // RFC 7464: each text starts with a record separator.
    private const string JsonSequence = "application/json-seq";

    // Each matches the start of an ID or a name, whatever the event's type is.
    private static readonly string[] s_actors =
        ["service", "node", "network", "secret", "config", "container", "volume", "plugin", "daemon"];

    public IEnumerable<ApiRoute> All => [new("GET", "/events", StreamAsync)];

    private async Task StreamAsync(ApiRequest request)
    {
        var since = ParseTime(request.Query("since"));
        var until = ParseTime(request.Query("until"));
        if (since is { } from && until is { } to && GoTime.UnixNanoseconds(to) < GoTime.UnixNanoseconds(from))
        {
            throw new ApiException(400, $"`since` time ({request.Query("since")}) cannot be after `until` time ({request.Query("until")})");
        }

        var filters = request.Filters();
        var (past, future) = log.Listen();
        try
        {
            // A slow reader still gets what has happened before the deadline.
            using var deadline = new CancellationTokenSource();
            using var ending = deadline.Token.Register(() => log.Unlisten(future));
            if (until?.ToDateTimeOffset() - time.GetUtcNow() is { } left)
            {
                deadline.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
            }

            var body = await request.StartStreamAsync(ContentType(request));
            foreach (var happened in past)
            {
                if ((since is null ? until is not null : IsBefore(since, happened.Time)) && IsBefore(happened.Time, until))
                {
                    await WriteAsync(request, body, filters, happened, request.Aborted);
                }
            }

            // If events were dropped, this throws, and the connection is cut.
            await foreach (var happened in future.Reader.ReadAllAsync(request.Aborted))
            {
                if (IsBefore(happened.Time, until))
                {
                    await WriteAsync(request, body, filters, happened, request.Aborted);
                }
            }
        }
        finally
        {
            log.Unlisten(future);
        }
    }

    /// <summary>The type that the client names with the highest quality. Wildcards choose nothing, as in Docker.</summary>
    private static string ContentType(ApiRequest request) => request.Http.Request.GetTypedHeaders().Accept
        .Where(type => type.Quality != 0).OrderByDescending(type => type.Quality ?? 1)
            .Select(type => type.MediaType.Value?.ToLowerInvariant())
        .FirstOrDefault(type => request.Has(52) && type is "application/jsonl" or "application/x-ndjson" or JsonSequence)
        ?? (request.Names(52) ? "application/x-ndjson" : "application/json");

    private static async Task WriteAsync(
        ApiRequest request, Stream body, ApiFilters filters, EngineEvent happened, CancellationToken cancellationToken)
    {
        if (!Matches(filters, happened) || (happened is { Type: "image", Action: "create" } && !request.Has(46)))
        {
            return;
        }

        var line = new ArrayBufferWriter<byte>();
        line.Write(request.Http.Response.ContentType == JsonSequence ? "\u001e"u8 : []);
        using (var json = new Utf8JsonWriter(line, GoJsonWriter.Options))
        {
            happened.Write(json);
        }

        line.Write("\n"u8);
        await body.WriteAsync(line.WrittenMemory, cancellationToken);
        await body.FlushAsync(cancellationToken);
    }

    // Unknown filters are ignored, as in Docker.
    private static bool Matches(ApiFilters filters, EngineEvent happened) =>
        filters.Is("type", happened.Type)
        && filters.Match("event", wanted => wanted == happened.Action || happened.Action.StartsWith(wanted + ":", StringComparison.Ordinal))
        && filters.Is("scope", happened.Scope)
        && filters.HasLabels("label", happened.Attributes)
        && Array.TrueForAll(s_actors, type =>
            filters.Match(type, wanted => Begins(happened.ActorId, wanted) || Begins(Name(happened, "name"), wanted)))
        && filters.Match("image", wanted =>
            IsImage(happened.ActorId, wanted) || IsImage(Name(happened, happened.Type == "image" ? "name" : "image"), wanted));

    private static string Name(EngineEvent happened, string attribute) => happened.Attributes.GetValueOrDefault(attribute, "");

    private static bool Begins(string text, string wanted) => text.StartsWith(wanted, StringComparison.Ordinal);

    private static bool IsImage(string text, string wanted) =>
        text == wanted || (ImageReference.TryParse(text, out var name, out _) && name.Repository == wanted);

    private static bool IsBefore(Timestamp moment, Timestamp? until) =>
        until is null || GoTime.UnixNanoseconds(moment) <= GoTime.UnixNanoseconds(until);

    private static Timestamp? ParseTime(string text)
    {
        if (text.Length == 0)
        {
            return null;
        }

        return GoTime.TryParse(text, out var moment)
            ? moment
            : throw new ApiException(400, $"strconv.ParseInt: parsing \"{text}\": invalid syntax");
    }
}
