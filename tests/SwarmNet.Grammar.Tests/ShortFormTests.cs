namespace SwarmNet.Grammar.Tests;

public sealed class ShortFormTests
{
    [TestCase("80", " tcp 80 1 ")]
    [TestCase("80/", " tcp 80 1 ")]
    [TestCase("8000-8009:80/UDP", " udp 80 1 8000")]
    [TestCase("127.0.0.1::80-82", "127.0.0.1 tcp 80 3 ")]
    [TestCase("[::1]:8080:80/sctp", "::1 sctp 80 1 8080")]
    [TestCase("::1:8080:80", "::1 tcp 80 1 8080")]
    public void Ports_are_read(string text, string expected)
    {
        var (address, protocol, container, host) = PortSpec.Parse(text);
        Assert.That($"{address} {protocol} {container.First} {container.Count} {host?.First}", Is.EqualTo(expected));
    }

    [TestCase("80:", "no port specified: 80:<empty>")]
    [TestCase("65536", "invalid containerPort: 65536")]
    [TestCase("9-8:80", "invalid hostPort: 9-8")]
    [TestCase("1:80:80", "invalid IP address: 1")]
    [TestCase("1-3:1-2", "invalid ranges specified for container and host Ports: 1-2 and 1-3")]
    [TestCase("80/icmp", "invalid proto: icmp")]
    public void Wrong_ports_get_the_message_of_Docker(string text, string message) =>
        Assert.That(() => PortSpec.Parse(text), Throws.TypeOf<FormatException>().With.Message.EqualTo(message));

    [TestCase("/data", " /data ")]
    [TestCase("./a:/b", "./a /b ")]
    [TestCase("a:/b:ro,Z,rslave,x", "a /b ReadOnly,Relabel,Propagation,Unknown")]
    public void Volumes_are_read(string text, string expected)
    {
        var (source, target, options) = VolumeSpec.Parse(text);
        Assert.That($"{source} {target} {string.Join(',', options.Select(VolumeSpec.KindOf))}", Is.EqualTo(expected));
    }

    [TestCase("", "invalid empty volume spec")]
    [TestCase("ab:/b:", "invalid spec: ab:/b:: empty section between colons")]
    [TestCase("ab:/b:ro:z", "invalid spec: ab:/b:ro:z: too many colons")]
    public void Wrong_volumes_get_the_message_of_Docker(string text, string message) =>
        Assert.That(() => VolumeSpec.Parse(text), Throws.TypeOf<FormatException>().With.Message.EqualTo(message));

    [TestCase("1 t T true TRUE True", true)]
    [TestCase("0 f F false FALSE False", false)]
    [TestCase(" tRUE yes 2", null)]
    public void Booleans_are_those_of_Go(string texts, bool? value) =>
        Assert.That(texts.Split(' ').Select(BooleanText.Parse), Is.All.EqualTo(value));
}
