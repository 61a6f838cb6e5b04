using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Overlay.Dialogues;

/// <summary>Plays both sides of one dialogue along one route.</summary>
internal sealed class Play(Dialogue dialogue, Route route, int clientPort) : IDisposable
{
    public const int WindowBytes = 32 << 10;

    private static int s_numbers;

    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(90 + (2 * dialogue.DelaySeconds)));
    private readonly List<Socket> _sockets = [];
    private Socket _client = null!;
    private DialogueServer.Arrival _server = null!;
    private int _number;
    private string _step = "";

    private CancellationToken Token => _timeout.Token;

    /// <summary>Null if every message and every end has arrived.</summary>
    public async Task<string?> FindFailureAsync()
    {
        try
        {
            if (route.Rival is { } rival)
            {
                await ConnectAsync(rival);
            }

            route.Link.Disturb(clientPort, dialogue.Link, TimeSpan.FromHours(1));
            await RunAsync(dialogue.Turns);
            if (dialogue.ReusesPort)
            {
                await RunAsync([.. dialogue.Turns.Select(turn => turn with { Delay = Delay.None })]);
            }

            return null;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return $"{(e is OperationCanceledException ? "it hangs" : e.Message)} at {_step} of socket {_sockets.Count}";
        }
    }

    public void Dispose()
    {
        _sockets.ForEach(socket => socket.Dispose());
        _timeout.Dispose();
    }

    private static async Task IgnorePathMtuAsync(ValueTask<int> call)
    {
        try
        {
            await call;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.MessageSize)
        {
            // No router fragments IPv6, so the client has to learn the overlay's MTU from its first large datagram.
        }
    }

    private async Task RunAsync(Turn[] turns)
    {
        await ConnectAsync(route.Address);
        foreach (Turn turn in Enumerable.Range(0, 2 * dialogue.Exchanges).Select(i => new Turn(i % 2 == 1, 8)).Concat(turns))
        {
            _step = $"\"{turn}\"";
            await WaitIfAsync(turn.Delay == Delay.Pause);
            Faults outage = turn.Delay == Delay.Outage ? dialogue.Outage : Faults.None;
            route.Link.Disturb(clientPort, outage, TimeSpan.FromSeconds(dialogue.DelaySeconds));
            await (dialogue.IsTcp ? StreamAsync(turn) : SendDatagramAsync(turn));
        }

        if (dialogue.IsTcp)
        {
            await (turns[^1].Closes ? Task.CompletedTask : ResetAsync(byClient: !turns[^1].IsOfClient));
            _server.Socket.Dispose();
        }

        _client.Dispose();
    }

    private async Task ConnectAsync(IPAddress address)
    {
        (_step, _number) = ("the start", Interlocked.Increment(ref s_numbers));
        while (!await TryConnectAsync(address))
        {
            await Task.Delay(200, Token);
        }

        _sockets.Add(_client);
        if (dialogue.IsTcp)
        {
            await _client.SendAsync(BitConverter.GetBytes(_number), Token);
            _server = await route.Server.For(_number).Reader.ReadAsync(Token);
        }
        else
        {
            await SendDatagramAsync(new(IsOfClient: true, 8));
        }
    }

    /// <summary>False while the client's kernel still has the earlier connection from this port.</summary>
    private async Task<bool> TryConnectAsync(IPAddress address)
    {
        _client = route.Link.Client.CreateSocket(address.AddressFamily, dialogue.IsTcp ? SocketType.Stream : SocketType.Dgram);
        try
        {
            _client.ReceiveBufferSize = WindowBytes;
            _client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            bool isIPv4 = address.AddressFamily == AddressFamily.InterNetwork;
            _client.Bind(new IPEndPoint(isIPv4 ? IPAddress.Any : IPAddress.IPv6Any, clientPort));
            await _client.ConnectAsync(address, dialogue.IsTcp ? route.TcpPort : route.UdpPort!.Value, Token);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            _client.Dispose();
            return false;
        }
    }

    private async Task StreamAsync(Turn turn)
    {
        (Socket from, Socket to) = turn.IsOfClient ? (_client, _server.Socket) : (_server.Socket, _client);
        byte[] sent = new byte[turn.Bytes], received = new byte[turn.Bytes + 1];
        Random.Shared.NextBytes(sent);
        Task sending = SendAsync();
        await WaitIfAsync(turn.Delay == Delay.SlowReader);
        int count = 0;
        while ((turn.Closes || count < sent.Length) && await to.ReceiveAsync(received.AsMemory(count), Token) is > 0 and var read)
        {
            count += read;
        }

        await sending;
        if (!received.AsSpan(0, count).SequenceEqual(sent))
        {
            throw new IOException($"{count} other bytes arrived");
        }

        async Task SendAsync()
        {
            await from.SendAsync(sent, Token);
            if (turn.Closes)
            {
                from.Shutdown(SocketShutdown.Send);
            }
        }
    }

    /// <summary>A reset may be lost, so the other side writes until it hears of it.</summary>
    private async Task ResetAsync(bool byClient)
    {
        _step = "the reset";
        (Socket aborting, Socket other) = byClient ? (_client, _server.Socket) : (_server.Socket, _client);
        aborting.LingerState = new LingerOption(true, 0);
        aborting.Dispose();
        while (other.Send(new byte[1], SocketFlags.None, out SocketError _) > 0)
        {
            await Task.Delay(100, Token);
        }
    }

    /// <summary>Repeats the datagram until it arrives.</summary>
    private async Task SendDatagramAsync(Turn turn)
    {
        byte[] sent = new byte[turn.Bytes];
        Random.Shared.NextBytes(sent);
        BitConverter.TryWriteBytes(sent, _number);
        Task receiving = turn.IsOfClient ? ReceiveAtServerAsync(sent) : ReceiveAtClientAsync(sent);
        do
        {
            await IgnorePathMtuAsync(
                turn.IsOfClient ? _client.SendAsync(sent, Token) : _server.Socket.SendToAsync(sent, _server.Client, Token));
        }
        while (await Task.WhenAny(receiving, Task.Delay(700)) != receiving);
        await receiving;
    }

    private async Task ReceiveAtServerAsync(byte[] sent) =>
        _server = await route.Server.For(_number).Reader.ReadAllAsync(Token).FirstAsync(one => one.Bytes.SequenceEqual(sent), Token);

    private async Task ReceiveAtClientAsync(byte[] sent)
    {
        byte[] received = new byte[sent.Length];
        while (!received.SequenceEqual(sent))
        {
            await IgnorePathMtuAsync(_client.ReceiveAsync(received, Token));
        }
    }

    private Task WaitIfAsync(bool waits) => Task.Delay(TimeSpan.FromSeconds(waits ? dialogue.DelaySeconds : 0), Token);
}
