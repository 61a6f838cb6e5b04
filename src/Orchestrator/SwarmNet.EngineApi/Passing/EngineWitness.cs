using System.Net.Sockets;

namespace SwarmNet.EngineApi.Passing;

/// <summary>
/// Tells whether a Docker Engine ended a stream or died, which both close the stream's connection. It keeps a second connection, on
/// which only the same process can answer afterwards.
/// </summary>
internal static class EngineWitness
{
    // Some versions close a connection that has been idle for five minutes.
    private static readonly TimeSpan s_pingPeriod = TimeSpan.FromMinutes(1);
    private static readonly byte[] s_ping = "HEAD /_ping HTTP/1.1\r\nHost: docker\r\n\r\n"u8.ToArray();

    /// <summary>Whether the engine has lived from the connection's start until after <paramref name="stream"/>.</summary>
    public static async Task<bool> OutlivesAsync(Socket connection, Task stream)
    {
        await using var engine = new NetworkStream(connection);
        while (true)
        {
            var isLast = stream.IsCompleted;
            var lives = await PingAsync(engine);
            if (isLast || !lives)
            {
                return lives;
            }

            await stream.WaitAsync(s_pingPeriod).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<bool> PingAsync(NetworkStream engine)
    {
        try
        {
            await engine.WriteAsync(s_ping);
            var (answer, length) = (new byte[4096], 0);
            while (!answer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
            {
                length += await engine.ReadAtLeastAsync(answer.AsMemory(length), 1);
            }

            return true;
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or ArgumentException)
        {
            return false;
        }
    }
}
