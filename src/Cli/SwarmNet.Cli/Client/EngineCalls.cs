using System.Text.Json;
using SwarmNet.Cli.CommandLine;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Client;

/// <summary>Sends the declared calls of SwarmNet's own API. They throw as <see cref="EngineClient.Send"/> does.</summary>
internal static class EngineCalls
{
    // The largest events are a benchmark's report and the first picture of a whole swarm.
    private const int MaxEventBytes = 256 << 20;

    extension(EngineClient client)
    {
        public TAnswer Call<TAnswer>(Call<None, None, TAnswer> call)
            where TAnswer : class => client.Call(call, None.Value);

        public TAnswer Call<TTarget, TAnswer>(Call<TTarget, None, TAnswer> call, TTarget target, CallOptions? options = null)
            where TTarget : class
            where TAnswer : class => client.Call(call, target, None.Value, options);

        /// <summary>The caller disposes an answer that is a <see cref="Stream"/>.</summary>
        public TAnswer Call<TTarget, TBody, TAnswer>(
            Call<TTarget, TBody, TAnswer> call, TTarget target, TBody body, CallOptions? options = null)
            where TTarget : class
            where TBody : class
            where TAnswer : class => client.Upload(call, target, ContentOf(call, body), options);

        /// <summary>Sends a body that the caller has prepared, such as an archive.</summary>
        public TAnswer Upload<TTarget, TBody, TAnswer>(
            Call<TTarget, TBody, TAnswer> call, TTarget target, HttpContent? content, CallOptions? options = null)
            where TTarget : class
            where TBody : class
            where TAnswer : class
        {
            var response = Send(client, call, call.PathOf(target), content, options);
            if (typeof(TAnswer) == typeof(Stream))
            {
                return (TAnswer)(object)response.Content.ReadAsStream();
            }

            using (response)
            {
                return None.Value as TAnswer ?? Read<TAnswer>(call, client.Read(response));
            }
        }

        /// <summary>Starts a stream, which lasts until it is disposed. An event's failure is an <see cref="EngineException"/>.</summary>
        public Events<TEvent> Watch<TTarget, TBody, TEvent>(
            Call<TTarget, TBody, Events<TEvent>> call, TTarget target, TBody body, CallOptions? options = null)
            where TTarget : class
            where TBody : class
            where TEvent : class, IStreamEvent
        {
            var response = Send(client, call, call.PathOf(target), ContentOf(call, body), options);
            var maxBytes = options?.MaxEventBytes ?? MaxEventBytes;
            return new(response.Content.ReadAsStream(), call.Json, maxBytes, error => new EngineException(error.Status, error.Message));
        }
    }

    /// <summary>Reads a call's answer that a command has also kept as it came, for <c>--format</c>.</summary>
    public static TAnswer Read<TAnswer>(Call call, ReadOnlySpan<byte> answer)
    {
        try
        {
            return call.Json.Read<TAnswer>(answer);
        }
        catch (JsonException error)
        {
            throw new CliException($"the daemon's answer to {call.Method} {call.Pattern} is invalid: {error.Message}");
        }
    }

    private static HttpResponseMessage Send(EngineClient client, Call call, string path, HttpContent? content, CallOptions? options) =>
        client.Send(new(call.Method), options?.Node is { } node ? ClusterCalls.AtNode(node, path) : path, content, options?.Headers);

    private static HttpContent? ContentOf<TBody>(Call call, TBody body) => body switch
    {
        None => null,
        Stream bytes => new StreamContent(bytes) { Headers = { ContentType = new(call.MediaType) } },
        _ => new ByteArrayContent(call.Json.ToBytes(body)) { Headers = { ContentType = new("application/json") } },
    };
}

/// <param name="Node">The node to which the manager passes the call on; null for the daemon itself.</param>
/// <param name="Headers">Further headers, such as <c>X-Registry-Auth</c>.</param>
/// <param name="MaxEventBytes">A lower limit for one event, as for those of a node.</param>
internal sealed record CallOptions(
    string? Node = null, IEnumerable<KeyValuePair<string, string>>? Headers = null, int? MaxEventBytes = null);
