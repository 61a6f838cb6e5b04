using SwarmNet.Daemon.Sockets;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Hosts;

/// <summary>
/// Reports a folder in the place of Docker's socket, which <c>-v</c> creates while no engine runs. Once it is gone, the link is made.
/// </summary>
internal sealed class DockerSocketFolder(string path, string socket, NodeProblems problems)
{
    private bool _wasFolder;

    public void Check()
    {
        var isFolder = Directory.Exists(path);
        if (_wasFolder && !isFolder)
        {
            DockerSocket.TryClaim(path, socket);
        }

        _wasFolder = isFolder;
        problems.Set("docker socket", !isFolder ? [] :
        [
            new NodeProblem
            {
                Kind = NodeProblem.Types.Area.Daemon,
                Subject = path,
                Text = "it is a folder, so Docker's clients and the containers that mount it do not reach the daemon",
                Remedy = $"remove it on that node (`rmdir {path}`), then restart the containers that mount it",
            },
        ]);
    }
}
