using System.Diagnostics;

namespace SwarmNet.Dns.Tests.Core;

/// <summary>Which files load, beside BIND's <c>named-checkzone</c> (Debian package bind9-utils).</summary>
public class ZoneRuleTests
{
    private const string Soa = "@ SOA ns h 1 2 3 4 55\n";
    private const string Head = Soa + "@ NS ns\nns A 10.0.0.1\n";

    /// <summary>A file, and our reason for refusing it.</summary>
    private static readonly (string Text, string? Refusal)[] s_files =
    [
        ("", "has no records"),
        ("; saving\n$TTL 5", "has no records"),
        (Soa, "no NS record"),
        (Soa + "@ NS ns", "no A or AAAA record for its name server ns.a."),
        (Soa + "@ NS ns\nns CNAME other.", "no A or AAAA record"),
        (Soa + "@ NS ns.x\nx DNAME other.", "below a DNAME"),
        (Head + "x CNAME one\nx CNAME two", "line 5: x.a. has a CNAME record already"),
        (Head + "x DNAME one\nx DNAME two", "has a DNAME record already"),
        (Head + "@ SOA ns h 2 2 3 4 55", "has a SOA record already"),
        (Head + "x CNAME one\nx DNAME two", "CNAME and other records"),
        (Head + "x NSEC y A\nx A 10.0.0.2\nx CNAME one", "CNAME and other records"),
        (Head + "* NS ns", "is a wildcard"),
        (Head + "@ DS 1 5 9 00", "belongs in the parent zone"),
        (Head + "x NS ns\nx DS 1 5 2 00", "digest of 1 bytes instead of 32"),
        (Head + "x SSHFP 1 1 00", "digest of 1 bytes instead of 20"),
        (Head + "x MD ns", "obsolete"),
        (Head + "x CAA 0 is-sue ca", "letters and digits"),
        (Head + "x HTTPS 1 . no-default-alpn", "without alpn"),
        (Head + @"x DNSKEY \# 1 00", "not the data of DNSKEY"),
        (Head + "x NSEC3 1 0 0 - CPNMU===", "base 32"),
        (Head + "x NSEC3 1 0 0 - 8fpns2uct7fbs643thp2b77peq77k6iu", "must begin with a hash"),
        (Head + "x RRSIG A 13 2 5 20401302030405 0 1 a. AQID", "expected a time"),
        (Head + "x CNAME one\nx CNAME ONE\n" + Soa, null),
        (Head + "x RRSIG CNAME 13 2 5 20400102030405 0 1 a. AQID\nx CNAME one\nx NSEC y CNAME", null),
        (Head + "x DNAME other.\nhidden.x A 10.0.0.2", null),
        (Soa + "@ NS ns\n* AAAA ::1", null),
        (Soa + "@ NS ns.child\nchild NS other.", null),
        (Soa + "@ NS other.\n@ DNAME other.", null),
    ];

    private string _path = null!;

    [SetUp]
    public void CreateFile() => _path = Path.GetTempFileName();

    [TearDown]
    public void DeleteFile() => File.Delete(_path);

    [TestCaseSource(nameof(s_files))]
    public void A_file_loads_whole_or_leaves_the_old_records((string Text, string? Refusal) file)
    {
        var zone = new DnsZone("a") { "old TXT here" };
        File.WriteAllText(_path, file.Text);

        Assert.That(
            () => zone.Load(_path),
            file.Refusal is null ? Throws.Nothing : Throws.TypeOf<FormatException>().With.Message.Contains(file.Refusal));
        Assert.That(zone.Any(record => record.Type == DnsType.TXT), Is.EqualTo(file.Refusal is not null));
    }

    [Test]
    [Category("Peers")]
    public void Bind_refuses_the_same_files() =>
        Assert.That(s_files.Where(file => (Check(file.Text) is null) == (file.Refusal is null)), Is.Empty);

    [TestCase(Head + "x 7 TXT x\ny TXT y")]
    [TestCase("@ 9 SOA ns h 1 2 3 4 55\n@ NS other.\nx 7 TXT x\ny TXT y")]
    [TestCase("$TTL 8\n" + Head + "x 7 TXT x\ny TXT y")]
    [Category("Peers")]
    public void Records_without_a_TTL_get_the_one_that_Bind_gives_them(string text) => Assert.That(
        ZoneFile.Parse(text, "a").Select(record => $"{record}"),
        Is.EquivalentTo(ZoneFile.Parse(Check(text)!, "a").Select(record => $"{record}")));

    /// <summary>The zone as BIND has read it; null when BIND refuses it. With "-i local" it asks no name server.</summary>
    private string? Check(string text)
    {
        File.WriteAllText(_path, text + "\n");
        string[] arguments = ["-q", "-i", "local", "-D", "-o", "-", "a", _path];
        using var bind = Process.Start(new ProcessStartInfo("named-checkzone", arguments) { RedirectStandardOutput = true })!;
        var zone = bind.StandardOutput.ReadToEnd();
        bind.WaitForExit();
        return bind.ExitCode == 0 ? zone : null;
    }
}
