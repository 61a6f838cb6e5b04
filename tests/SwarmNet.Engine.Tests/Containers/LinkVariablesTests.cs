using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public class LinkVariablesTests
{
    private static readonly ContainerRecord Database = new()
    {
        Id = new string('d', 64),
        Config = new ContainerConfig { Name = "db" },
        State = ContainerState.Running,
        Environment = ["PATH=/bin", "USER=me", "HOME=/", "NONE"],
        ExposedPorts = ["33060/udp", "3306/tcp"],
        Endpoints = [new ContainerEndpoint("bridge", "n", ["172.18.0.2/16"])],
    };

    [Test]
    public void A_container_is_told_where_the_other_one_is_and_what_it_was_told() =>
        Assert.That(LinkVariables.Of("web", "my-db", Database), Is.EqualTo(new[]
        {
            "MY_DB_PORT=tcp://172.18.0.2:3306",
            "MY_DB_PORT_3306_TCP=tcp://172.18.0.2:3306",
            "MY_DB_PORT_3306_TCP_ADDR=172.18.0.2",
            "MY_DB_PORT_3306_TCP_PORT=3306",
            "MY_DB_PORT_3306_TCP_PROTO=tcp",
            "MY_DB_PORT_33060_UDP=udp://172.18.0.2:33060",
            "MY_DB_PORT_33060_UDP_ADDR=172.18.0.2",
            "MY_DB_PORT_33060_UDP_PORT=33060",
            "MY_DB_PORT_33060_UDP_PROTO=udp",
            "MY_DB_NAME=/web/my-db",
            "MY_DB_ENV_USER=me",
        }));

    [Test]
    public void Consecutive_ports_of_one_protocol_are_also_a_range_and_TCP_comes_first()
    {
        var other = Database with { ExposedPorts = ["53/udp", "82/tcp", "80/tcp", "81/tcp", "83/udp", "90/tcp"] };
        var variables = LinkVariables.Of("web", "db", other).ToList();
        Assert.That(variables[0], Is.EqualTo("DB_PORT=tcp://172.18.0.2:80"));
        Assert.That(variables.Where(variable => variable.Contains("_START=") || variable.Contains("_END=")), Is.EqualTo(
        [
            "DB_PORT_80_TCP_START=tcp://172.18.0.2:80",
            "DB_PORT_80_TCP_PORT_START=80",
            "DB_PORT_80_TCP_END=tcp://172.18.0.2:82",
            "DB_PORT_80_TCP_PORT_END=82",
        ]));
    }
}
