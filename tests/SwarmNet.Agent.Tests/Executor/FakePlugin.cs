using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace SwarmNet.Agent.Tests.Executor;

/// <summary>A volume plugin that has the one volume <c>data</c>, records its calls, and answers as a test says.</summary>
internal sealed class FakePlugin : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    public FakePlugin(TestNode node)
    {
        var data = Directory.CreateDirectory(Path.Combine(node.Plugins, "data")).FullName;
        Replies["Activate"] = """{"Implements": ["VolumeDriver"]}""";
        Replies["Get"] = """{"Volume": {"Name": "data", "Status": {"a": 1, "A": 2}}}""";
        Replies["Mount"] = $$"""{"mountpoint": "{{data}}"} what follows the first value is ignored""";
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(node.Plugins, "fake.sock")));
        _listener.Listen();
        _ = ServeAsync();
    }

    /// <summary>By method. The others get <c>null</c>, as Go writes for an empty reply.</summary>
    public ConcurrentDictionary<string, string> Replies { get; } = new();

    public ConcurrentQueue<string> Calls { get; } = new();

    public string MountCalls => string.Join(' ', Calls.Where(call => call is "Mount" or "Unmount"));

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync()
    {
        while (true)
        {
            await using var stream = new NetworkStream(await _listener.AcceptAsync(), ownsSocket: true);
            using var reader = new StreamReader(stream);
            var (method, length) = ((await reader.ReadLineAsync())!.Split(' ')[1].Split('.')[1], 0);
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                length = line.Split(": ") is ["Content-Length", var text] ? int.Parse(text, CultureInfo.InvariantCulture) : length;
            }

            await reader.ReadBlockAsync(new char[length]);
            Calls.Enqueue(method);
            await stream.WriteAsync(Encoding.UTF8.GetBytes("HTTP/1.0 200 OK\r\n\r\n" + Replies.GetValueOrDefault(method, "null")));
        }
    }
}
