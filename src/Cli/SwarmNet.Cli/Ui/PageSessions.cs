using System.Runtime.InteropServices;
using System.Security.Cryptography;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Ui;

/// <summary>Who has signed in. In memory only: the end of the server is the end of all.</summary>
/// <param name="options">Of the server.</param>
/// <param name="linkReplaced">Gets the secret of the next link when one was used.</param>
internal sealed class PageSessions(PageOptions options, Action<string> linkReplaced)
{
    public const int MaxSessions = 256;

    /// <summary>One more ends that token's oldest, so that nobody crowds out the others.</summary>
    public const int MaxSessionsPerToken = 8;

    private readonly Lock _lock = new();
    private readonly List<PageSession> _sessions = [];

    /// <summary>The secret of the one link that works now. With login none does.</summary>
    public string Link { get; private set; } = NewSecret();

    /// <summary>A session for the link's secret or, with login, for an access token that the daemon knows.</summary>
    public async Task<PageSession> StartAsync(string secret, CancellationToken cancellationToken)
    {
        var session = new PageSession(NewSecret(), options.Tls is null ? UseLink(secret) : CheckedToken(secret), options);
        try
        {
            // An engine without this route has no roles: it would ignore the token and the narrowing, and allow everything.
            await session.CallAsync(
                async (client, ended) => (await client.GetAsync(AccessCalls.WhoAmI.Pattern, ended)).Dispose(), cancellationToken);
            Add(session);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    public PageSession Find(string id)
    {
        lock (_lock)
        {
            return _sessions.Find(session => AreSame(session.Id, id) && !session.HasEnded) ?? throw PageHttp.Refusal(401, "there is no such session: sign in again");
        }
    }

    public void EndAll()
    {
        lock (_lock)
        {
            _sessions.ForEach(session => session.Dispose());
        }
    }

    private static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static bool AreSame(string a, string b) => CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(a.AsSpan()), MemoryMarshal.AsBytes(b.AsSpan()));

    /// <summary>It becomes a header, and a call without one has the socket's rights.</summary>
    private static string CheckedToken(string token) => token.Length > 0 && !token.AsSpan().ContainsAnyExceptInRange('!', '~') ? token
        : throw PageHttp.Refusal(401, "that is no access token: \"swarm access create\" prints one");

    private string? UseLink(string secret)
    {
        lock (_lock)
        {
            Link = AreSame(secret, Link) ? NewSecret() : throw PageHttp.Refusal(401, "this link has been used, or is of an earlier run");
            linkReplaced(Link);
            return options.Engine.Token;
        }
    }

    private void Add(PageSession session)
    {
        lock (_lock)
        {
            if (_sessions.FindAll(other => other.Token == session.Token && !other.HasEnded) is { Count: >= MaxSessionsPerToken } same)
            {
                same[0].Dispose();
            }

            _sessions.RemoveAll(other => other.HasEnded);
            _sessions.Add(_sessions.Count < MaxSessions ? session : throw PageHttp.Refusal(429, $"{MaxSessions} browsers are signed in already: sign one out"));
        }
    }
}
