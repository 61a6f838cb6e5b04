namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>What a published port costs an outside client.</summary>
internal sealed class Mesh : IMeasurement
{
    private const double Goal = 0.95;

    public string Words => "forwarding mesh";

    public string Note =>
        "Same way, routed: from the client by way of the same host, over another overlay network to the same task, translated by nobody. "
        + "Process of the host: the server runs in the host's own namespace, without a container network at all.";

    public IEnumerable<Row> Run() => [.. ByAnotherHost(), .. ByOwnHost()];

    private static Row[] ByAnotherHost()
    {
        using var lab = new ForwardingLab(ForwardingLab.Parts.Mesh);
        Traffic.ExpectSource(lab.MeshOtherHost, "10.99.0.50");
        return [.. new Traffic("mesh, by another host", lab.MeshOtherHost, lab.RoutedOtherHost, "same way, routed", Goal).All()];
    }

    /// <summary>
    /// In a lab of its own. To the server both ways of the mesh are the same addresses and ports, and the routed ways are not: connections of this one alone would meet
    /// those that the one before has left in TIME_WAIT, be refused for their timestamps (RFC 6191), and start again.
    /// </summary>
    private static Row[] ByOwnHost()
    {
        using var lab = new ForwardingLab(ForwardingLab.Parts.Mesh);
        Traffic.ExpectSource(lab.MeshOwnHost, "10.99.0.50");
        var process = new Traffic("mesh, by the task's host", lab.MeshOwnHost, lab.HostProcess, "process of the host");
        return
        [
            .. new Traffic("mesh, by the task's host", lab.MeshOwnHost, lab.RoutedOwnHost, "same way, routed", Goal).All(),
            process.Throughput(1), process.Requests(keepAlive: false),
        ];
    }
}
