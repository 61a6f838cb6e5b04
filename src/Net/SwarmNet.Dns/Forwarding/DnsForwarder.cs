using System.Net;

namespace SwarmNet.Dns;

/// <summary>
/// Answers every question by asking recursive servers, the earlier ones by preference. SERVFAIL when none gives an answer in time, REFUSED when the client has used
/// up its share, or is not among <see cref="DnsForwarderOptions.Clients"/>. Keeps no answers: see <see cref="DnsCache"/>. Thread-safe.
/// </summary>
public sealed class DnsForwarder : IDnsHandler, IAsyncDisposable
{
    private readonly HashSet<Flight> _flights = [];

    /// <summary>The flights to the present servers.</summary>
    private readonly Dictionary<Question, Flight> _joinable = new(Question.Comparer);
    private readonly ForwarderContext _context;
    private readonly FairShares _shares;
    private readonly ClientFilter _clients;
    private ResolvConfFollower? _file;
    private Upstream[] _servers = [];
    private Task? _closing;

    /// <summary>Opens nothing before the first question.</summary>
    /// <exception cref="ArgumentException">An option is out of its range, or there are more than 32 servers.</exception>
    public DnsForwarder(IEnumerable<IPEndPoint> servers, DnsForwarderOptions? options = null)
    {
        _context = new((options ?? new()).Checked());
        _shares = new(_context.Options.MaxPendingQuestions);
        _clients = new(_context.Options.Clients);
        Servers = [.. servers];
    }

    /// <summary>After <see cref="Servers"/> have become different ones, on the thread that changed them.</summary>
    public event Action? ServersChanged;

    /// <summary>In order of preference. Questions that are on their way stay with the servers they had.</summary>
    /// <exception cref="ArgumentException">More than 32.</exception>
    public IReadOnlyList<IPEndPoint> Servers
    {
        get
        {
            Follow();
            return Array.ConvertAll(_servers, server => server.EndPoint);
        }

        set
        {
            var wanted = value.Distinct().ToArray();
            if (wanted.Length > RetryPlan.MaxServers)
            {
                throw new ArgumentException($"A forwarder takes at most {RetryPlan.MaxServers} servers, not {wanted.Length}.");
            }

            lock (_context.Lock)
            {
                if (_closing is not null || wanted.SequenceEqual(_servers.Select(server => server.EndPoint)))
                {
                    return;
                }

                Use([.. wanted.Select(endPoint => _servers.FirstOrDefault(known => known.EndPoint.Equals(endPoint)) ?? new Upstream(endPoint, _context))]);
            }

            _context.Options.Logger.Forwarding(wanted);
            ServersChanged?.Invoke();
        }
    }

    /// <summary>
    /// Forwards to the first three servers of a resolv.conf(5), which is read again when a question comes, at most once a second. While it is missing or names
    /// none the last ones stay; at first that is 127.0.0.1, as for the C library.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public static DnsForwarder FromResolvConf(string path = "/etc/resolv.conf", DnsForwarderOptions? options = null)
    {
        var file = new ResolvConfFollower(Path.GetFullPath(path), options?.Time ?? TimeProvider.System);
        return new(file.Read() ?? [new IPEndPoint(IPAddress.Loopback, 53)], options) { _file = file };
    }

    /// <inheritdoc/>
    public ValueTask<bool> HandleAsync(DnsExchange exchange, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<bool>(cancellationToken);
        }

        Follow();
        return (Admits(exchange.Client) ? Join(exchange) : null)?.AnswerAsync(exchange, cancellationToken)
            ?? new(exchange.Clear(DnsResponseCode.Refused));
    }

    /// <summary>Ends the questions that are on their way and closes the sockets. Later questions get SERVFAIL.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_context.Lock)
        {
            Use([]);
            _flights.ToList().ForEach(flight => flight.Dispose());
            return new(_closing ??= _context.DrainAsync());
        }
    }

    internal bool Admits(DnsPeer client)
    {
        bool isAdmitted = _clients.Admits(client);
        if (!isAdmitted)
        {
            ForwardingTelemetry.Asked("refused");
        }

        return isAdmitted;
    }

    /// <summary>Looks at the file, if there is one and that is due.</summary>
    internal void Follow()
    {
        if (_file?.ReadIfDue() is { } servers)
        {
            Servers = servers;
        }
    }

    private Flight? Join(DnsExchange exchange)
    {
        lock (_context.Lock)
        {
            if (!_shares.TryTake(exchange.Client.Address))
            {
                ForwardingTelemetry.Asked("refused");
                return null;
            }

            if (_joinable.GetAlternateLookup<DnsExchange>().TryGetValue(exchange, out var flight))
            {
                ForwardingTelemetry.Asked("joined");
                flight.Clients.Add(exchange.Client.Address);
                return flight;
            }

            ForwardingTelemetry.Asked("started");
            flight = new Flight(new Question(exchange), _servers, _context, Ended) { Clients = { exchange.Client.Address } };
            _flights.Add(_joinable[flight.Question] = flight);
            flight.Advance();
            return flight;
        }
    }

    private void Use(Upstream[] servers)
    {
        Array.ForEach(_servers, server => server.Retire());
        _servers = servers;
        _joinable.Clear();
    }

    private void Ended(Flight flight)
    {
        _flights.Remove(flight);
        flight.Clients.ForEach(_shares.Return);
        if (flight.Servers == _servers)
        {
            _joinable.Remove(flight.Question);
        }
        else
        {
            // Its repeats may have opened sockets to servers that are gone.
            flight.Servers.Except(_servers).ToList().ForEach(server => server.Retire());
        }
    }
}
