namespace SwarmNet.Overlay.Gateway;

public sealed class SubnetPickerTests
{
    [TestCase("", "", "172.18.0.0/16")]
    [TestCase("172.18.9.0/24", "172.19.0.0/16 172.20.0.0/15", "172.22.0.0/16")]
    [TestCase("", "0.0.0.0/0 128.0.0.0/1", "172.18.0.0/16")]
    [TestCase("", "172.16.0.0/12", "192.168.0.0/20")]
    [TestCase("", "172.16.0.0/12 192.168.0.0/16 172.18.5.0/24", "172.19.0.0/16")]
    [TestCase("172.16.0.0/12", "192.168.0.0/16", "192.168.0.0/20")]
    [TestCase("172.16.0.0/12 192.168.0.0/16", "", null)]
    public void What_is_in_use_rules_a_candidate_out_and_a_route_only_while_there_is_a_choice(string used, string routes, string? expected)
    {
        IPv4Prefix? picked = SubnetPicker.Pick(SubnetPool.Defaults.SelectMany(pool => pool.Subnets), Parse(used), Parse(routes));
        Assert.That(picked?.ToString(), Is.EqualTo(expected));

        static IPv4Prefix[] Parse(string text) =>
            [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => IPv4Prefix.Parse(one))];
    }
}
