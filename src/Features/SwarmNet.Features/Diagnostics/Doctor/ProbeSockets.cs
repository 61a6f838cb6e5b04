using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Single probes from inside a network namespace.</summary>
internal static class ProbeSockets
{
    // Long enough for one retransmission.
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(2);

    // The resolver gives up on its servers after 4 s.
    private const int DnsTries = 5;
    private static readonly TimeSpan s_dnsTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Whether packets get there and back. A refusal shows that as well as a connection does.</summary>
    public static async Task<bool> AnswersAsync(NetworkNamespace from, IPEndPoint target) =>
        await ConnectAsync(from, target) is SocketError.Success or SocketError.ConnectionRefused or SocketError.ConnectionReset;

    /// <summary>The connection ends with a reset, so that nothing of it outlasts the sandbox.</summary>
    public static async Task<SocketError> ConnectAsync(NetworkNamespace from, IPEndPoint target)
    {
        using var socket = from.CreateSocket(target.AddressFamily, SocketType.Stream);
        socket.LingerState = new LingerOption(true, 0);
        try
        {
            await socket.ConnectAsync(target).WaitAsync(s_connectTimeout);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (TimeoutException)
        {
            // On a busy machine the timer may overtake the news.
            return socket.Poll(0, SelectMode.SelectWrite) ? SocketError.Success : SocketError.TimedOut;
        }
    }

    /// <summary>Asks for a new name under "invalid", which no cache has, and which a server denies by itself (RFC 6761 §6.4).</summary>
    public static async Task<DnsOutcome> AskAsync(NetworkNamespace from, IPEndPoint server)
    {
        // RFC 1035 §4.1: an id, recursion desired, and one question of type A and class IN.
        var label = Encoding.ASCII.GetBytes("swarm-doctor-" + RandomNumberGenerator.GetHexString(12, lowercase: true));
        byte[] query = [label[^1], label[^2], 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, (byte)label.Length, .. label, 7, .. "invalid"u8, 0, 0, 1, 0, 1];
        var answer = new byte[512];
        try
        {
            using var socket = from.CreateSocket(server.AddressFamily, SocketType.Dgram);
            await socket.ConnectAsync(server);
            var receiving = socket.ReceiveAsync(answer, SocketFlags.None);
            for (var i = 0; i < DnsTries && !receiving.IsCompleted; i++)
            {
                await socket.SendAsync(query, SocketFlags.None);
                await Task.WhenAny(receiving, Task.Delay(s_dnsTimeout));
            }

            // NOERROR and NXDOMAIN.
            return !receiving.IsCompleted || await receiving < 4 ? DnsOutcome.Silent
                : (answer[3] & 0x0f) is 0 or 3 ? DnsOutcome.Answered
                : DnsOutcome.Failed;
        }
        catch (Exception e) when (e is SocketException or LinuxException)
        {
            return DnsOutcome.Silent;
        }
    }
}
