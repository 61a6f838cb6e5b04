using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Netlink.NfTables;

[TestFixture]
public sealed class NfWordsKernelTests : NfWordsFixture
{
    private static readonly NfTable Table = new(NfFamily.Inet, "guard");

    [Test]
    public void Words_are_what_nft_writes([Values(NfFamily.Ip, NfFamily.Ip6, NfFamily.Inet, NfFamily.Bridge, NfFamily.NetDev)] NfFamily family) =>
        Compare(family, NfWordCases.Common);

    [Test]
    public void A_firewall_reads_as_nft_lists_it()
    {
        var batch = new NfTablesBatch().AddTable(Table).AddBaseChain(Table, new NfBaseChain { Name = "input", Hook = NfHook.Input, Policy = NfVerdict.Drop });
        batch.AddRule(Table, "input").ConntrackState(NfCtState.Established | NfCtState.Related).Accept();
        batch.AddRule(Table, "input").InInterface("lo").Accept();
        batch.AddRule(Table, "input").Tcp.DestinationPort(22).SourceIn(IPNetwork.Parse("10.0.0.0/8")).Accept("operators");
        batch.AddRule(Table, "input").Udp.DestinationPortIn(60000, 61000).Not.SourceIn(IPNetwork.Parse("fd00::/8")).Counter().Drop();
        batch.AddRule(Table, "input").IcmpType(8).Limit(10, TimeSpan.FromSeconds(1), burst: 20).Accept();
        batch.AddRule(Table, "input").Log("refused ").Reject(NfRejectReason.Prohibited);
        Socket.Execute(batch);

        Assert.That(Scope.Exec("nft", "list ruleset").Replace("\t", "    ", StringComparison.Ordinal).TrimEnd(), Is.EqualTo("""
            table inet guard {
                chain input {
                    type filter hook input priority filter; policy drop;
                    ct state established,related accept
                    iifname "lo" accept
                    tcp dport 22 ip saddr 10.0.0.0/8 accept comment "operators"
                    udp dport 60000-61000 ip6 saddr != fd00::/8 counter packets 0 bytes 0 drop
                    icmp type echo-request limit rate 10/second burst 20 packets accept
                    log prefix "refused " reject with icmpx admin-prohibited
                }
            }
            """));
    }

    [Test]
    public void Packets_are_told_apart_by_address_and_by_the_socket_that_they_are_for()
    {
        var batch = new NfTablesBatch().AddTable(Table).AddBaseChain(Table, "input", NfChainType.Filter, NfHook.Input, NfPriority.Filter);
        batch.AddRule(Table, "input").Udp.Not.SourceIn(IPNetwork.Parse("127.0.2.0/23")).Reject(NfRejectReason.Prohibited);
        batch.AddRule(Table, "input").Udp.SocketIsWildcard().Reject();
        Socket.Execute(batch);
        using Socket bound = Scope.Udp(new IPEndPoint(IPAddress.Loopback, 1));
        using Socket wildcard = Scope.Udp(new IPEndPoint(IPAddress.Any, 2));

        Assert.That(Refusal("127.0.3.255", 2), Is.EqualTo(SocketError.ConnectionRefused));
        Assert.That(Refusal("127.0.4.0", 1), Is.EqualTo(SocketError.HostUnreachable));
        using Socket welcome = Scope.Udp(IPEndPoint.Parse("127.0.3.255:0"));
        welcome.SendTo([1, 2], bound.LocalEndPoint!);
        Assert.That(bound.Receive(new byte[8]), Is.EqualTo(2));

        SocketError Refusal(string from, int port)
        {
            using Socket client = Scope.Udp(new IPEndPoint(IPAddress.Parse(from), 0));
            client.Connect(IPAddress.Loopback, port);
            client.Send([0]);
            return Assert.Throws<SocketException>(() => client.Receive(new byte[8]))!.SocketErrorCode;
        }
    }

    [Test]
    public void Half_a_rule_is_never_sent()
    {
        var batch = new NfTablesBatch().AddTable(Table).AddChain(Table, "c");
        Assert.Throws<InvalidOperationException>(() => batch.AddRule(Table, "c").Tcp.Udp.Accept());
        Assert.That(() => Socket.Execute(batch), Throws.InvalidOperationException.With.Message.Contains("chain c is not finished"));
        Assert.That(Socket.FindTable(Table), Is.Null);

        batch.Clear();
        Assert.That(Socket.TryExecute(batch.AddChain(Table, "c")), Is.False);
        Assert.That(batch.Failures.Single().Message, Does.Contain("no such table"));
        batch.Clear();
        Assert.That(Socket.TryExecute(batch.AddTable(Table).AddChain(Table, "c").AddRule(Table, "c").Udp.Accept()), Is.True);
        Assert.That((Socket.FindChain(Table, "c")?.Name, Socket.FindChain(Table, "d"), Socket.FindSet(Table, "s")), Is.EqualTo(("c", (NfChainEntry?)null, (NfSetEntry?)null)));
    }
}
