using SwarmNet.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>Lets a join fail while that is still harmless: a manager that votes could not leave again without its quorum.</summary>
internal static class TunnelTrial
{
    // WireGuard repeats a handshake after 5 s, and a peer may not know this node at the first one.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(20);

    /// <summary>Opens the tunnel and removes it again. Throws <see cref="ApiException"/> unless a peer has answered a handshake.</summary>
    public static async Task RunAsync(PeerMeshPlan plan, CancellationToken cancellationToken)
    {
        var options = new PeerMeshOptions { Ports = [] };
        try
        {
            await using var mesh = PeerMesh.Open(options);
            mesh.Apply(plan with { Mode = PeerMeshMode.Accept });
            var deadline = DateTime.UtcNow + s_timeout;

            // In a large mesh, nodes that can reach each other are not probed.
            while (mesh.GetPaths() is [_, ..] paths && paths.All(path => path is { LastHandshake: null, IsUp: false }))
            {
                if (DateTime.UtcNow > deadline)
                {
                    throw new ApiException(
                        503, $"this swarm uses WireGuard, and no node answers there: {WireGuardProblems.OpenPort}. Then join again");
                }

                await Task.Delay(s_period, cancellationToken);
            }
        }
        catch (PeerMeshException e)
        {
            throw new ApiException(503, $"this swarm uses WireGuard, which cannot be started here: {e.Message}");
        }
        finally
        {
            PeerMesh.Delete(options);
        }
    }
}
