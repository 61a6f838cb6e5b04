using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay;

/// <summary>Deletes a link without waiting until the kernel has freed its memory.</summary>
internal static class QuickDeletion
{
    /// <summary>
    /// Returns when the link and its routes are gone. The kernel answers only after RCU grace periods of 20 ms or more, in which it
    /// frees memory (net/core/dev.c, netdev_run_todo), so another thread waits for that answer.
    /// </summary>
    public static void Run(NetworkNamespace? ns, Rtnetlink links, LinkEntry port)
    {
        Rtnetlink socket = Rtnetlink.Open(ns);
        Task deletion = Task.Factory.StartNew(Delete, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        while (Task.WaitAny([deletion], 1) < 0)
        {
            if (links.FindLink(port.Name) is null)
            {
                // A change takes the kernel's routing lock, which the deletion holds until the routes and the other end are gone too.
                links.Execute(new RtnetlinkBatch().DeleteLink(port.Name, ignoreMissing: true));
                return;
            }
        }

        deletion.GetAwaiter().GetResult();

        void Delete()
        {
            using (socket)
            {
                socket.Execute(new RtnetlinkBatch().DeleteLink(port.Index, ignoreMissing: true));
            }
        }
    }
}
