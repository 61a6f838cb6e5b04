using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

/// <summary>The joiner against a scripted authority; the real one is tested with the manager.</summary>
[CancelAfter(30_000)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class CaClientTests
{
    private readonly EagerTime _time = new();
    private readonly HashSet<string> _connections = [];
    private ByteString _csr = ByteString.Empty;
    private string _token = "";
    private PeerIdentity? _caller;
    private int _downloads;
    private int _issues;
    private int _polls;
    private Action? _onPoll;
    private Action<ServerCallContext>? _onDownload;

    [Test]
    public async Task Joining_brings_a_certificate_for_the_key_that_was_made(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var certificate = await Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken);
        Assert.That(certificate.Identity, Is.EqualTo(new PeerIdentity(TestSwarm.ClusterId, SwarmRoles.Worker, "node1")));
        Assert.That(certificate.Certificate.HasPrivateKey);
        Assert.That(_token, Is.EqualTo(token.ToString()));
        Assert.That(_caller, Is.Null);
        Assert.That((_downloads, _issues, _polls), Is.EqualTo((1, 1, 1)));
        Assert.That(_connections, Has.Count.EqualTo(1), "the download, the request and the first poll share a connection");
    }

    [TestCase("another root", "x509: certificate signed by unknown authority")]
    [TestCase("expired", "x509: certificate has expired or is not yet valid")]
    [TestCase("a worker", "x509: certificate is valid for swarm-worker, worker1, not swarm-ca")]
    public async Task A_server_that_has_the_root_but_no_managers_certificate_never_sees_the_token(
        string flaw, string reason, CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        using var other = RootCa.Create(DateTimeOffset.UtcNow);
        swarm.Manager = flaw switch
        {
            "another root" => swarm.Issue(SwarmRoles.Manager, "manager1", by: other),
            "expired" => swarm.Issue(SwarmRoles.Manager, "manager1", DateTimeOffset.UtcNow.AddDays(-91)),
            _ => swarm.Issue(SwarmRoles.Worker, "worker1"),
        };
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var failure = await Assert.ThrowsAsync<CaException>(
            () => Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken));
        Assert.That(failure!.Message, Does.EndWith(reason));
        Assert.That((_downloads, _issues), Is.EqualTo((1, 0)));
    }

    [Test]
    public async Task A_manager_that_has_moved_to_the_next_root_is_verified_on_the_same_connection(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        using var next = RootCa.Create(DateTimeOffset.UtcNow, "next");
        var moved = swarm.Issue(SwarmRoles.Manager, "manager1", by: next);
        swarm.Manager = NodeCertificate.Create(
            [.. moved.Pem.Span, .. swarm.Ca.CrossSign(moved.Root.Certificates[0])], moved.KeyPem.Span, swarm.Root);
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        await Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken);
        Assert.That(_connections, Has.Count.EqualTo(1));
    }

    [Test]
    public async Task A_server_that_takes_over_after_the_download_is_verified_anew([Values] bool isTrusted, CancellationToken token)
    {
        await using var swarm = await StartAsync();
        using var contact = new FirstContact(swarm.Address);
        await AskAsync();
        Assert.That(!isTrusted || contact.TryTrust(swarm.Root));
        swarm.Manager = swarm.Issue(SwarmRoles.Worker, "worker1");
        _onDownload = call => call.GetHttpContext().Connection.RequestClose();
        while (await AskAsync() is var reason && !reason.Contains(isTrusted ? "not swarm-ca" : "closed the connection"))
        {
            token.ThrowIfCancellationRequested();
        }

        Assert.That(_connections, Has.Count.EqualTo(1));

        async Task<string> AskAsync()
        {
            try
            {
                await new CA.CAClient(contact.Channel).GetRootCACertificateAsync(new(), cancellationToken: token);
                return "";
            }
            catch (RpcException failure)
            {
                return failure.Reason();
            }
        }
    }

    [Test]
    public async Task Renewing_shows_the_certificate_and_no_token(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var current = swarm.Issue(SwarmRoles.Worker, "node1");
        var renewed = await Client().RenewAsync(current, [swarm.Address], cancellationToken);
        Assert.That(renewed.Identity, Is.EqualTo(current.Identity));
        Assert.That(renewed.Certificate.Thumbprint, Is.Not.EqualTo(current.Certificate.Thumbprint));
        Assert.That(renewed.KeyPem.ToArray(), Is.Not.EqualTo(current.KeyPem.ToArray()));
        Assert.That((_caller?.NodeId, _token), Is.EqualTo(("node1", "")));
    }

    [TestCase(1, 1)]
    [TestCase(2, 5)]
    public async Task Another_roots_token_is_refused_after_five_downloads_when_another_manager_may_have_the_root(
        int managers, int downloads, CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var token = JoinToken.Create("another root\n"u8);
        var addresses = Enumerable.Repeat(swarm.Address, managers).ToList();
        var failure = await Assert.ThrowsAsync<CaException>(() => Client().JoinAsync(addresses, token, NodeAvailability.Active, cancellationToken));
        Assert.That(failure!.Message, Is.EqualTo($"remote CA does not match fingerprint. Expected: {token.DigestHex}"));
        Assert.That((_downloads, _issues), Is.EqualTo((downloads, 0)));
        Assert.That(_time.Pauses, Is.EqualTo(Enumerable.Repeat(TimeSpan.FromSeconds(2), downloads - 1)));
    }

    [Test]
    public async Task A_refused_token_is_reported_at_once_in_the_managers_words(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync(new Status(StatusCode.InvalidArgument, "A valid join token is necessary to join this cluster"));
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var failure = await Assert.ThrowsAsync<CaException>(() => Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken));

        // Recorded from a stock engine.
        Assert.That(failure!.Message, Is.EqualTo("rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster"));
        Assert.That(failure.Code, Is.EqualTo(StatusCode.InvalidArgument));
        Assert.That(_issues, Is.EqualTo(1));
    }

    [Test]
    public async Task A_certificate_for_another_request_is_waited_out(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync(foreignAnswers: 3);

        // Calls have a real deadline, so on a loaded machine the first ones may be repeated after a pause of their own.
        int? earlier = null;
        _onPoll = () => earlier ??= _time.Pauses.Count;
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var certificate = await Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken);
        Assert.That(certificate.Identity.NodeId, Is.EqualTo("node1"));
        Assert.That(_polls, Is.EqualTo(4));
        Assert.That(_time.Pauses, Has.Count.EqualTo(earlier + 3));
        Assert.That(_time.Pauses[^1], Is.InRange(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4)), "1 s, 2 s, 4 s, each shortened by up to a half");
    }

    [Test]
    public async Task A_manager_that_lets_every_poll_time_out_is_not_asked_for_ever(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync();
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var managers = new[] { swarm.Address };

        // The list names another manager from the first poll on. Nobody listens there, so the polls that arrive end.
        _onPoll = () =>
        {
            managers[0] = "127.0.0.1:1";
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "no leader"));
        };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var join = Client().JoinAsync(managers, token, NodeAvailability.Active, end.Token);
        while (_time.Pauses.Count < 3)
        {
            await Task.Delay(10, cancellationToken);
        }

        await end.CancelAsync();
        await ((Task)join).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(_polls, Is.EqualTo(1));
    }

    [Test]
    public async Task A_failed_issuance_is_reported(CancellationToken cancellationToken)
    {
        await using var swarm = await StartAsync(failed: "the external CA says no");
        var token = JoinToken.Create(swarm.Ca.CertificatePem.Span);
        var failure = await Assert.ThrowsAsync<CaException>(() => Client().JoinAsync([swarm.Address], token, NodeAvailability.Active, cancellationToken));
        Assert.That(failure!.Message, Is.EqualTo("the external CA says no"));
    }

    [Test]
    public async Task Nobody_there_is_said_so(CancellationToken cancellationToken)
    {
        var token = JoinToken.Create("some root\n"u8);
        var failure = await Assert.ThrowsAsync<CaException>(() => Client().JoinAsync(["127.0.0.1:1"], token, NodeAvailability.Active, cancellationToken));
        Assert.That(failure!.Code, Is.EqualTo(StatusCode.Unavailable));
        Assert.That(failure.Message, Does.Contain("refused"));
    }

    private CaClient Client() => new(_time, new Random(1));

    private Task<TestSwarm> StartAsync(Status? refusal = null, int foreignAnswers = 0, string? failed = null) => TestSwarm.StartAsync(
        swarm => CA.BindService(new Authority(this, swarm)),
        swarm => NodeCA.BindService(new NodeAuthority(this, swarm, refusal, foreignAnswers, failed)));

    private sealed class Authority(CaClientTests test, TestSwarm swarm) : CA.CABase
    {
        public override Task<GetRootCACertificateResponse> GetRootCACertificate(GetRootCACertificateRequest request, ServerCallContext context)
        {
            test._downloads++;
            test._connections.Add(context.Peer);
            test._onDownload?.Invoke(context);
            return Task.FromResult(new GetRootCACertificateResponse { Certificate = ByteString.CopyFrom(swarm.Ca.CertificatePem.Span) });
        }
    }

    /// <param name="test">Is told what was asked.</param>
    /// <param name="swarm">Whose root signs.</param>
    /// <param name="refusal">The answer to every request for a certificate.</param>
    /// <param name="foreignAnswers">So many times it shows the certificate of another request first.</param>
    /// <param name="failed">Why no certificate could be issued.</param>
    private sealed class NodeAuthority(CaClientTests test, TestSwarm swarm, Status? refusal, int foreignAnswers, string? failed) : NodeCA.NodeCABase
    {
        public override Task<IssueNodeCertificateResponse> IssueNodeCertificate(IssueNodeCertificateRequest request, ServerCallContext context)
        {
            test._issues++;
            test._connections.Add(context.Peer);
            (test._csr, test._token, test._caller) = (request.Csr, request.Token, TestSwarm.Caller(context));
            return refusal is { } status
                ? throw new RpcException(status)
                : Task.FromResult(new IssueNodeCertificateResponse { NodeId = "node1", NodeMembership = NodeMembership.Accepted });
        }

        public override Task<NodeCertificateStatusResponse> NodeCertificateStatus(NodeCertificateStatusRequest request, ServerCallContext context)
        {
            var csr = test._polls++ < foreignAnswers ? ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span) : test._csr;
            test._connections.Add(context.Peer);
            test._onPoll?.Invoke();
            var identity = new PeerIdentity(TestSwarm.ClusterId, SwarmRoles.Worker, "node1");
            return Task.FromResult(new NodeCertificateStatusResponse
            {
                Status = new IssuanceStatus
                {
                    State = failed is null ? IssuanceStatus.Types.State.IssuanceIssued : IssuanceStatus.Types.State.IssuanceFailed,
                    Err = failed ?? "",
                },
                Certificate = new Certificate
                {
                    Csr = csr,
                    Certificate_ = ByteString.CopyFrom(swarm.Ca.Sign(csr.Span, identity, RootCa.DefaultNodeValidity, DateTimeOffset.UtcNow)),
                },
            });
        }
    }
}
