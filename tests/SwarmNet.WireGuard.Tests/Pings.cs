using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.WireGuard;

/// <summary>Ten pings a second between each two hosts of a lab, and threads that keep the processors busy meanwhile.</summary>
internal sealed class Pings : IDisposable
{
    private readonly List<Socket> _sockets = [];
    private readonly List<Thread> _threads;
    private readonly Lock _lock = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly SortedDictionary<long, Socket> _unanswered = [];
    private readonly Dictionary<Socket, string> _pairs = [];
    private volatile bool _isStopped;

    public Pings(NatLab lab, int busyThreads)
    {
        foreach ((int from, int to) in lab.Hosts.SelectMany(from => lab.Hosts.Where(to => to > from).Select(to => (from, to))))
        {
            // A ping socket writes the checksum, and gets only its own replies.
            lab.Net[$"h{from}"].SetSysctl("net.ipv4.ping_group_range", "0 0");
            _sockets.Add(lab.Net[$"h{from}"].CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Icmp));
            _sockets[^1].Connect(new IPEndPoint(PeerMesh.AddressOf((ushort)to), 0));
            _pairs[_sockets[^1]] = $"{from} to {to}";
            _ = ReceiveAsync(_sockets[^1]);
        }

        _threads = [new(Send), .. Enumerable.Range(0, busyThreads).Select(_ => new Thread(Spin))];
        _threads.ForEach(static thread => thread.Start());
    }

    public int Sent { get; private set; }

    public int Answered { get; private set; }

    public TimeSpan Longest { get; private set; }

    /// <summary>For each pair of hosts, the seconds at which its unanswered pings were sent.</summary>
    public string DescribeUnanswered()
    {
        lock (_lock)
        {
            var pairs = _unanswered.GroupBy(
                ping => _pairs[ping.Value], ping => $"{Stopwatch.GetElapsedTime(_start, ping.Key).TotalSeconds:F1}");
            return string.Join("; ", pairs.Select(static pair => $"{pair.Key} at {string.Join(", ", pair)} s"));
        }
    }

    public void Stop()
    {
        _isStopped = true;
        _threads.ForEach(static thread => thread.Join());
    }

    public void Dispose()
    {
        Stop();
        _sockets.ForEach(static socket => socket.Dispose());
    }

    private void Spin()
    {
        while (!_isStopped)
        {
            Thread.SpinWait(1000);
        }
    }

    private void Send()
    {
        for (; !_isStopped; Thread.Sleep(100))
        {
            foreach (Socket socket in _sockets)
            {
                long now = Stopwatch.GetTimestamp();
                lock (_lock)
                {
                    _unanswered[now] = socket;
                }

                byte[] request = [8, 0, 0, 0, 0, 0, 0, 0, .. BitConverter.GetBytes(now)];
                socket.Send(request, SocketFlags.None, out _);
                Sent++;
            }
        }
    }

    private async Task ReceiveAsync(Socket socket)
    {
        byte[] reply = new byte[64];
        while (await socket.ReceiveAsync(reply) > 0)
        {
            lock (_lock)
            {
                long sentAt = BitConverter.ToInt64(reply, 8);
                _unanswered.Remove(sentAt);
                TimeSpan time = Stopwatch.GetElapsedTime(sentAt);
                (Answered, Longest) = (Answered + 1, time > Longest ? time : Longest);
            }
        }
    }
}
