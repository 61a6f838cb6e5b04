using SwarmNet.Daemon.Sockets;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Tests.Sockets;

public sealed class DockerPathsTests
{
    [TestCase("docker/volumes", false, "own/volumes")]
    [TestCase("docker//containers/", true, "own/containers")]
    [TestCase("docker/volumes/ours/_data", false, "own/volumes/ours/_data")]
    [TestCase("docker", true, "own")]
    [TestCase("docker", false, null)]
    [TestCase("docker/volumes/both", true, "own/volumes/both")]
    [TestCase("docker/volumes/both/_data", false, "own/volumes/both/_data")]
    [TestCase("docker/volumes/both/_data/deleted", false, "own/volumes/both/_data/deleted")]
    [TestCase("docker/volumes/nobodys/_data", false, null)]
    [TestCase("docker/volumes/../swarm", true, null)]
    [TestCase("docker-other/volumes", false, null)]
    public void Dockers_folders_are_ours_while_its_socket_is(string source, bool isReadOnly, string? expected)
    {
        var root = Directory.CreateTempSubdirectory().FullName;
        try
        {
            foreach (var folder in (string[])["own/volumes/ours/_data", "own/volumes/both/_data", "own/swarm", "docker/volumes/both/_data"])
            {
                Directory.CreateDirectory($"{root}/{folder}");
            }

            var mount = new Mount { Source = $"{root}/{source}", Readonly = isReadOnly };

            Assert.That(SourceOf(servesSocket: true), Is.EqualTo($"{root}/{expected ?? source}"));
            Assert.That(SourceOf(servesSocket: false), Is.EqualTo(mount.Source));

            string SourceOf(bool servesSocket) => new DockerPaths($"{root}/own", () => servesSocket, $"{root}/docker").SourceOf(mount);
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }
}
