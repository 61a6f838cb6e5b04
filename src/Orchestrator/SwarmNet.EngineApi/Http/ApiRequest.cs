using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Json;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Http;

/// <summary>One request with its answer, as handlers see it.</summary>
internal sealed class ApiRequest(HttpContext http, ApiVersion version, IReadOnlyDictionary<string, string> values, bool isForwarded = false)
{
    // Ample for a specification with a config of 1 MB in base64.
    private const int MaxJsonBytes = 8 * 1024 * 1024;

    private static readonly PipeOptions s_pieces = new(minimumSegmentSize: 16 << 10, useSynchronizationContext: false);

    /// <summary>The underlying exchange, for streams and upgrades.</summary>
    public HttpContext Http => http;

    /// <summary>The version that the client speaks.</summary>
    public ApiVersion Version => version;

    /// <summary>The path names the version. Otherwise it is the newest.</summary>
    public bool IsVersioned { get; init; }

    /// <summary>The route that answers.</summary>
    public ApiRoute? Route { get; init; }

    /// <summary>Another manager passed it on, because this one leads.</summary>
    public bool IsForwarded => isForwarded;

    /// <summary>Who asks.</summary>
    public Caller Caller => Caller.Of(http);

    /// <summary>Ends when the client goes away or the server stops.</summary>
    public CancellationToken Aborted => http.RequestAborted;

    /// <summary>Whether the request's head announces a body.</summary>
    public bool HasBody => http.Request.ContentLength > 0 || http.Request.Headers.TransferEncoding.Count > 0;

    /// <summary>The values of the path, by their names in the route.</summary>
    public IReadOnlyDictionary<string, string> Values => values;

    /// <summary>A value of the path.</summary>
    public string this[string name] => values[name];

    /// <summary>Whether the client gets what version 1.<paramref name="minor"/> added.</summary>
    public bool Has(int minor) => version >= new ApiVersion(1, minor);

    /// <summary>Whether the path names version 1.<paramref name="minor"/> or a later one: only then is something taken away.</summary>
    public bool Names(int minor) => IsVersioned && Has(minor);

    /// <summary>A parameter of the query, empty when absent.</summary>
    public string Query(string name) => http.Request.Query.TryGetValue(name, out var value) ? value[0] ?? "" : "";

    /// <summary>A boolean parameter: anything but empty, 0, no, false, none is true.</summary>
    public bool QueryFlag(string name) => Query(name).Trim().ToLowerInvariant() is not ("" or "0" or "no" or "false" or "none");

    /// <summary>A boolean parameter as Go's <c>strconv.ParseBool</c> takes it, false when empty. Throws <see cref="ApiException"/> for anything else.</summary>
    /// <param name="name">The parameter.</param>
    /// <param name="withCause">Some of Docker's refusals name the parser, others do not.</param>
    public bool QueryBool(string name, bool withCause = true) => Query(name) is { Length: > 0 } word
        && (BooleanText.Parse(word) ?? throw new ApiException(
            400, $"invalid value for {name}: {word}{(withCause ? $": strconv.ParseBool: parsing \"{word}\": invalid syntax" : "")}"));

    /// <summary>The <c>filters</c> parameter.</summary>
    public ApiFilters Filters() => ApiFilters.Parse(Query("filters"));

    /// <summary>The object version that an update was read at.</summary>
    /// <param name="kind">Kind of object, for the message.</param>
    public ulong ObjectVersion(string kind)
    {
        var text = Query("version");
        return ulong.TryParse(text, System.Globalization.NumberStyles.None, null, out var number)
            ? number
            : throw new ApiException(
                400,
                kind is "secret" or "config"
                    ? $"invalid {kind} version"
                    : $"invalid {kind} version '{text}': strconv.ParseUint: parsing \"{text}\": "
                        + (text.Length > 0 && text.All(char.IsAsciiDigit) ? "value out of range" : "invalid syntax"));
    }

    /// <summary>Reads the body as a JSON object. Throws <see cref="GoJsonException"/> and <see cref="ApiException"/>.</summary>
    /// <param name="type">Name of the Go struct, for messages.</param>
    public async Task<GoObject> ReadObjectAsync(string type)
    {
        return Parse(await ReadJsonAsync(), type);
    }

    /// <summary>As <see cref="ReadObjectAsync"/>, and leaves the body to be read once more.</summary>
    public async Task<GoObject> PeekObjectAsync(string type)
    {
        var body = await ReadJsonAsync();
        http.Request.Body = new MemoryStream(body.ToArray());
        return Parse(body, type);
    }

    /// <summary>Answers with JSON and a line feed.</summary>
    public async Task WriteJsonAsync(int status, Action<Utf8JsonWriter> write)
    {
        // In pooled pieces: one array for a list would be a large object, and those bring collections of the whole heap.
        var body = new Pipe(s_pieces);
        using (var json = new Utf8JsonWriter(body.Writer, GoJsonWriter.Options))
        {
            write(json);
        }

        body.Writer.Write("\n"u8);
        await body.Writer.CompleteAsync();
        var pieces = (await body.Reader.ReadAsync()).Buffer;
        http.Response.StatusCode = status;
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = pieces.Length;
        foreach (var piece in pieces)
        {
            await http.Response.Body.WriteAsync(piece, Aborted);
        }

        await body.Reader.CompleteAsync();
    }

    /// <summary>Answers 200 with a list.</summary>
    public Task WriteListAsync<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write) => WriteJsonAsync(200, json =>
    {
        json.WriteStartArray();
        foreach (var item in items)
        {
            write(json, item);
        }

        json.WriteEndArray();
    });

    /// <summary>Answers with a status and no body.</summary>
    public Task WriteEmptyAsync(int status)
    {
        http.Response.StatusCode = status;
        if (status != 204)
        {
            http.Response.ContentLength = 0;
        }

        return Task.CompletedTask;
    }

    /// <summary>Starts an answer whose body is written bit by bit.</summary>
    public async Task<Stream> StartStreamAsync(string? contentType)
    {
        http.Response.StatusCode = 200;
        http.Response.ContentType = contentType;
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        await http.Response.StartAsync(Aborted);
        await http.Response.Body.FlushAsync(Aborted);
        return http.Response.Body;
    }

    /// <summary>The body of a request that carries an archive: no limit of size.</summary>
    public Stream UnlimitedBody()
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        return http.Request.Body;
    }

    /// <summary>Writes one message of a stream of them.</summary>
    public async Task WriteMessageAsync(Stream body, Action<Utf8JsonWriter> write)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, GoJsonWriter.Options))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        line.Write("\r\n"u8);
        await body.WriteAsync(line.WrittenMemory, Aborted);
    }

    /// <summary>Docker has worded syntax errors so since API 1.42.</summary>
    private GoObject Parse(ReadOnlyMemory<byte> body, string type) =>
        version < new ApiVersion(1, 42) || body.IsEmpty || GoJsonSyntax.Check(body.Span, "unexpected EOF") is not { } error
            ? GoObject.Parse(body, type)
            : throw new GoJsonException(
                error.EndsWith("after top-level value", StringComparison.Ordinal) ? "unexpected content after JSON"
                    : "invalid JSON: " + error);

    private void CheckJsonContent()
    {
        var type = http.Request.ContentType ?? "";
        if (type.Length == 0 && http.Request.ContentLength is null or 0 && http.Request.Headers.TransferEncoding.Count == 0)
        {
            return;
        }

        var media = type.Split(';', 2)[0].Trim();
        if (!string.Equals(media, "application/json", StringComparison.OrdinalIgnoreCase))
        {
            throw new ApiException(400, $"unsupported Content-Type header ({type}): must be 'application/json'");
        }
    }

    /// <summary>The whole body, which has to be JSON.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadJsonAsync()
    {
        CheckJsonContent();
        return await ReadBodyAsync();
    }

    private async Task<ReadOnlyMemory<byte>> ReadBodyAsync()
    {
        var body = new ArrayBufferWriter<byte>();
        int read;
        while ((read = await ReadPartAsync(body.GetMemory(4096))) > 0)
        {
            body.Advance(read);
            if (body.WrittenCount > MaxJsonBytes)
            {
                throw new ApiException(413, $"request body is larger than {MaxJsonBytes} bytes");
            }

            if (body.WrittenCount > LargeBodies.MinBytes)
            {
                await LargeBodies.EnterAsync(http);
            }
        }

        return body.WrittenMemory;
    }

    // Kestrel fails the read before it cancels Aborted.
    private async ValueTask<int> ReadPartAsync(Memory<byte> buffer)
    {
        try
        {
            return await http.Request.Body.ReadAsync(buffer, Aborted);
        }
        catch (Exception e) when (e is (IOException and not BadHttpRequestException) or ConnectionAbortedException)
        {
            throw new ApiException(400, $"the request body broke off: {e.Message}");
        }
    }
}
