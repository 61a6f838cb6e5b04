using System.Globalization;
using SwarmNet.Perf.Scale;

switch (args)
{
    case ["workers", var folder, var manager, var token]:
        await new WorkerHost(folder, manager, token).ServeAsync(Console.In, Console.Out);
        return 0;
    case ["wireguard-peers", var folder, var manager, var token, var count]:
        await new WorkerHost(folder, manager, token, reportsKeys: true).JoinAsync(Number(count)).WaitAsync(TimeSpan.FromMinutes(10));
        return 0;
    case ["run", var folder, var nodes, var tasks, var idle, var disrupt, .. var managers] when managers.Length > 0:
        using (var run = new Scenario(folder, Number(nodes), Number(tasks), [.. managers.Select(socket => new ManagerApi(socket))]))
        {
            return await run.RunAsync(TimeSpan.FromSeconds(Number(idle)), disrupt) ? 0 : 1;
        }

    case ["seconds", .. var pids]:
        Console.WriteLine(pids.Sum(pid => ManagerApi.ProcessorSeconds(Number(pid))).ToString(CultureInfo.InvariantCulture));
        return 0;
    case ["changes", var folder, var manager, var token, var worker, var network, var ingress, var endpoints, var cycles, var idle]:
        await using (var peers = await SimulatedPeers.JoinAsync(folder, manager, token, network, ingress))
        {
            var cost = new ChangeCost(peers, Number(worker));
            Console.WriteLine(await cost.MeasureAsync(Number(endpoints), Number(cycles), TimeSpan.FromSeconds(Number(idle))));
        }

        return 0;
    default:
        Console.Error.WriteLine("usage: run FOLDER NODES TASKS IDLE-SECONDS DISRUPT-COMMAND SOCKET...   (in the order of the hosts)");
        return 2;
}

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
