using System.Net;
using System.Text;
using SwarmNet.Dns;

namespace SwarmNet.Perf.Dns;

/// <summary>A distant server: answers <c>NUMBER.far</c> after a delay, and loses a share of the datagrams.</summary>
internal sealed class Upstream(TimeSpan delay) : IDnsHandler
{
    private readonly Random _random = new(1);

    public static IPEndPoint EndPoint { get; } = IPEndPoint.Parse("127.0.0.2:53");

    /// <summary>0 to 1.</summary>
    public double Loss { get; set; }

    public static Question[] Questions(int first, int count) => [.. Enumerable.Range(first, count).Select(static n => new Question($"{n}.far A", Names.Address(n)))];

    public async ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        // Datagrams arrive on one thread.
        bool isLost = exchange.Transport == DnsTransport.Udp && _random.NextDouble() < Loss;
        await Task.Delay(isLost ? Timeout.InfiniteTimeSpan : delay, cancellationToken);
        return int.TryParse(Encoding.ASCII.GetString(exchange.Name.Slice(1, exchange.Name[0])), out int number)
            && exchange.Add(DnsRecord.Address(new DnsName(exchange.Name), IPAddress.Parse(Names.Address(number))));
    }
}
