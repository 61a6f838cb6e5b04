using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace SwarmNet.Raft.Tests;

[Parallelizable(ParallelScope.Children), CancelAfter(60_000)]
public class RaftClusterRefusalTests
{
    [Test]
    [Platform(Exclude = "Win", Reason = "Its own client has a key that exists only in memory.")]
    public async Task Only_certificates_of_the_authority_are_heard([Values("member", "stranger", "none")] string who, CancellationToken cancellationToken)
    {
        using TestAuthority ours = new();
        using TestAuthority other = new();
        using TempFolder folder = new();
        using X509Certificate2 own = ours.Issue("own");
        File.WriteAllText(folder.Of("own.pem"), own.ExportCertificatePem());
        File.WriteAllText(folder.Of("own.key"), own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(folder.Of("ca.pem"), ours.Certificate.ExportCertificatePem());
        await using TestMembers members = new(cancellationToken);
        members.Change = (_, options) => options with
        {
            Members = [options.Address],
            Certificates = RaftCertificates.FromPemFiles(folder.Of("own.pem"), folder.Of("own.key"), folder.Of("ca.pem")),
        };
        await members.StartAsync(0);

        using TcpClient client = new();
        await client.ConnectAsync(IPEndPoint.Parse(members.AddressOf(0)), cancellationToken);
        await using SslStream tls = new(client.GetStream());
        async Task AskAsync()
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    ClientCertificateContext = who == "none" ? null : SslStreamCertificateContext.Create((who == "member" ? ours : other).Issue(who), null, offline: true),
                    RemoteCertificateValidationCallback = static (_, _, _, _) => true,
                },
                cancellationToken);
            await tls.WriteAsync((byte[])[.. CallFrame.Greeting.Span, .. new CallFrame(1, CallKind.Introduce, []).ToBytes()], cancellationToken);
            await CallFrame.ReadAsync(tls, 0, cancellationToken);
        }

        Assert.That(AskAsync, who == "member" ? Throws.Nothing : Throws.InstanceOf<IOException>().Or.InstanceOf<AuthenticationException>());
    }

    [Test]
    public async Task A_member_asks_nothing_of_a_server_of_another_authority(CancellationToken cancellationToken)
    {
        using TestAuthority ours = new();
        using TestAuthority other = new();
        await using TestMembers members = new(cancellationToken);
        members.Change = (_, options) => options with { Members = [options.Address], Certificates = new(other.Issue("other"), [other.Certificate, ours.Certificate]) };
        await members.StartAsync(0);
        Assert.That(
            async () => await MemberAddress.ConnectAsync(members.AddressOf(0), new RaftCertificates(ours.Issue("own"), [ours.Certificate]), cancellationToken),
            Throws.InstanceOf<AuthenticationException>());
    }

    [Test]
    public void A_certificate_that_the_others_would_refuse_is_refused_at_once()
    {
        using TestAuthority ours = new();
        using TestAuthority other = new();
        Assert.That(() => new RaftCertificates(other.Issue("a"), [ours.Certificate]), Throws.ArgumentException.With.Message.Contains("lead to one of the authorities"));
        Assert.That(() => new RaftCertificates(ours.Issue("a", TestAuthority.Server), [ours.Certificate]), Throws.ArgumentException.With.Message.Contains("NotValidForUsage"));
        Assert.That(
            () => new RaftCertificates(X509CertificateLoader.LoadCertificate(ours.Issue("a").RawData), [ours.Certificate]),
            Throws.ArgumentException.With.Message.Contains("no private key"));
    }

    [Test]
    public async Task Strangers_that_say_nothing_keep_no_member_out(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);

        // Where no time passes, only the bound can close a connection.
        ManualTicks still = new();
        await using MemberListener listener = new(
            members.Options(0) with { Certificates = RaftCertificates.None, TimeProvider = still }, members, static (stream, greeting) => stream.Write(greeting));
        List<TcpClient> clients = [];
        for (int i = 0; i <= MemberListener.MaxStrangers; i++)
        {
            clients.Add(new TcpClient());
            await clients[i].ConnectAsync(IPEndPoint.Parse(members.AddressOf(0)), cancellationToken);
        }

        Assert.That(await clients[0].GetStream().ReadAsync(new byte[1], cancellationToken), Is.Zero, "the oldest is closed");
        await clients[^1].GetStream().WriteAsync(CallFrame.Greeting, cancellationToken);
        await clients[^1].GetStream().ReadExactlyAsync(new byte[Frame.GreetingBytes], cancellationToken);

        // Each connection's own thread sets its deadline, which may be after the first tick.
        Task<int> end = clients[1].GetStream().ReadAsync(new byte[1], cancellationToken).AsTask();
        await still.UntilAsync(() => end.IsCompleted, cancellationToken);
        Assert.That(await end, Is.Zero, "and so is who takes too long");
        clients.ForEach(static client => client.Dispose());
    }

    [Test]
    public async Task Bad_bytes_end_their_connection_and_nothing_else([Values("greeting", "long call", "message", "another sender")] string what, CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken) { Change = static (_, options) => options with { Members = [options.Address], Certificates = RaftCertificates.None } };
        await members.StartAsync(0);
        byte[] greeting = new byte[Frame.GreetingBytes];
        Frame.WriteGreeting(greeting, 2, members[0].Status.NodeId);
        System.Buffers.ArrayBufferWriter<byte> forged = new();
        Frame.Write(forged, new RaftMessage { Type = RaftMessageType.Heartbeat, From = 4, To = members[0].Status.NodeId, Term = 9 });
        await using Stream stream = await MemberAddress.ConnectAsync(members.AddressOf(0), RaftCertificates.None, cancellationToken);
        byte[] bytes = what switch
        {
            "greeting" => new byte[Frame.GreetingBytes],
            "long call" => [.. CallFrame.Greeting.Span, .. BitConverter.GetBytes((8 << 20) + 1), 0, 0, 0, 0, 5],
            "message" => [.. greeting, 1, 0, 0, 0],
            _ => [.. greeting, .. forged.WrittenSpan],
        };
        await stream.WriteAsync(bytes, cancellationToken);
        Assert.That(await stream.ReadAsync(new byte[1], cancellationToken), Is.Zero);
        Assert.That(await members[0].ProposeAsync(new byte[1], cancellationToken), Is.EqualTo(1));
        Assert.That(members[0].Status.Term, Is.EqualTo(1));
    }

    [Test]
    public async Task What_makes_no_sense_is_refused_with_a_sentence(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken) { Change = static (_, options) => options with { Members = [options.Address], MaxCommandBytes = 1000 } };
        await members.StartAsync(0);
        Assert.That(await members[0].ProposeAsync(new byte[983], cancellationToken), Is.EqualTo(1));
        Assert.That(async () => await members[0].ProposeAsync(new byte[984], cancellationToken), Throws.ArgumentException.With.Message.Contains("limit of 983"));
        Assert.That(async () => await members[0].RemoveAsync(members.AddressOf(0), cancellationToken), Throws.InstanceOf<RaftMembershipException>());
        RaftClusterOptions second = members.Options(0) with { Directory = members.FolderOf(1) };
        Assert.That(() => RaftCluster.StartAsync(second, new Tally(), cancellationToken), Throws.InstanceOf<RaftException>().With.Message.Contains("Choose a free port"));
        Assert.That(
            () => RaftCluster.StartAsync(second with { Listen = IPEndPoint.Parse(members.AddressOf(1)), Members = [members.AddressOf(2), members.AddressOf(0), "db1"] }, new Tally(), cancellationToken),
            Throws.ArgumentException.With.Message.Contains("\"db1\" is no address"));

        using CancellationTokenSource stopping = new();
        CallClient calls = new(second, stopping.Token);
        byte[] claim = [.. BitConverter.GetBytes(5ul), .. System.Text.Encoding.UTF8.GetBytes(members.AddressOf(0))];
        Assert.That(
            () => calls.CallAsync((members.AddressOf(0), 0), CallKind.Admit, claim, cancellationToken),
            Throws.InstanceOf<RaftMembershipException>().With.Message.Contains("give each its own address"));
        Assert.That(
            () => calls.CallAsync((members.AddressOf(0), 0), CallKind.Propose, [ClusterEntry.AddressesKind], cancellationToken),
            Throws.InstanceOf<RaftMembershipException>().With.Message.Contains("knows no call"));
        await stopping.CancelAsync();
        await calls.Completion;
    }

    [Test]
    public async Task Two_that_both_name_themselves_first_found_nothing(CancellationToken cancellationToken)
    {
        await using TestMembers members = new(cancellationToken);
        members.Change = (member, options) => options with { Members = [options.Address, members.AddressOf(1 - member)] };
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] starts = [.. Enumerable.Range(0, 2).Select(member => RaftCluster.StartAsync(members.Options(member), new Tally(), end.Token))];
        Assert.That(async () => await await Task.WhenAny(starts), Throws.InstanceOf<RaftException>().With.Message.Contains("the same list"));
        await end.CancelAsync();
        await Task.WhenAll(starts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.That(Directory.Exists(members.FolderOf(0)) || Directory.Exists(members.FolderOf(1)), Is.False);
    }

    [TestCase("192.0.2.1:7000", true)]
    [TestCase("[2001:db8::1]:7000", true)]
    [TestCase("db-1.example:7000", true)]
    [TestCase("192.0.2.1", false)]
    [TestCase("0.0.0.0:7000", false)]
    [TestCase("2001:db8::1", false)]
    [TestCase("db1:0", false)]
    [TestCase("db1:70000", false)]
    [TestCase(":7000", false)]
    [TestCase("", false)]
    public void An_address_has_host_and_port(string address, bool isOne) =>
        Assert.That(() => MemberAddress.Parse(address), isOne ? Throws.Nothing : Throws.ArgumentException);
}
