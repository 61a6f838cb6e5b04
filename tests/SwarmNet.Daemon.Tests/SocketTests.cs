using System.Net.Sockets;
using SwarmNet.Daemon.Sockets;

namespace SwarmNet.Daemon.Tests;

/// <summary>Unix sockets of the daemon: whose they are, and the path at which Docker's clients look.</summary>
public sealed class SocketTests
{
    private static readonly string[] _groups = ["root:x:0:", "broken", "docker:x:998:alice", "swarmnet:x:997:"];
    private string _folder = "";

    private string Docker => Path.Combine(_folder, "docker.sock");

    private string Ours => Path.Combine(_folder, "swarm.sock");

    [SetUp]
    public void MakeFolder() => _folder = Directory.CreateTempSubdirectory("swarmnet-socket-").FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_folder, recursive: true);

    [Test]
    public void Where_no_engine_has_it_Dockers_path_leads_to_our_socket_until_the_end()
    {
        using var ours = Listen(Ours);
        Assert.That(DockerSocket.TryClaim(Docker, Ours), Is.True);
        Assert.That(Answers(Docker), Is.True);
        Assert.That(DockerSocket.TryClaim(Docker, Ours), Is.True, "after a restart it is still ours");

        DockerSocket.Release(Docker, Ours);
        Assert.That(new FileInfo(Docker).LinkTarget, Is.Null);
        Assert.That(Answers(Ours), Is.True);
    }

    [Test]
    public void The_link_holds_where_its_folder_has_another_name([Values] bool wasAbsolute)
    {
        using var ours = Listen(Ours);
        if (wasAbsolute)
        {
            File.CreateSymbolicLink(Docker, Ours);
        }

        Assert.That((DockerSocket.TryClaim(Docker, Ours), new FileInfo(Docker).LinkTarget), Is.EqualTo((true, "swarm.sock")));
    }

    [Test]
    public void What_an_engine_left_that_runs_no_more_is_replaced()
    {
        using (Listen(Docker))
        {
            File.Move(Docker, Docker + ".kept"); // the framework would remove it
        }

        File.Move(Docker + ".kept", Docker);
        using var ours = Listen(Ours);
        Assert.That(DockerSocket.TryClaim(Docker, Ours), Is.True);
        Assert.That(Answers(Docker), Is.True);
    }

    [Test]
    public void Another_engines_socket_is_left_alone()
    {
        using var ours = Listen(Ours);
        using var engine = Listen(Docker);
        Assert.That(DockerSocket.TryClaim(Docker, Ours), Is.False);
        DockerSocket.Release(Docker, Ours);
        Assert.That(Answers(Docker), Is.True);
        Assert.That(new FileInfo(Docker).LinkTarget, Is.Null);
    }

    [TestCase(null, 997u)]
    [TestCase("docker", 998u)]
    [TestCase("4711", 4711u)]
    public void A_group_is_found_by_its_name_or_number(string? name, uint number) => Assert.That(SocketGroup.Find(name, _groups), Is.EqualTo(number));

    [Test]
    public void Only_the_default_group_may_be_missing()
    {
        Assert.That(SocketGroup.Find(null, _groups[..3]), Is.Null);
        Assert.That(() => SocketGroup.Find("dockers", _groups), Throws.TypeOf<FormatException>().With.Message.StartsWith("there is no group \"dockers\""));
    }

    [Test]
    [Category("Kernel")]
    public async Task Every_socket_is_for_its_owner_and_the_group_that_was_asked_for()
    {
        await using var daemon = await TestDaemon.StartAsync(options => options with { Group = "4711", Hosts = [ApiAddress.Parse("unix://" + Ours)] });
        foreach (var socket in new[] { daemon.Options.Socket, Ours })
        {
            Assert.That(await TestDaemon.RunAsync("stat", ["-c", "%u %g %a", socket]), Is.EqualTo((0, "0 4711 660")), socket);
        }
    }

    private static Socket Listen(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        socket.Listen();
        return socket;
    }

    private static bool Answers(string path)
    {
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            client.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
