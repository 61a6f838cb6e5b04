using SwarmNet.Linux;
using SwarmNet.Netlink.Route.TrafficControl;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

// Queueing disciplines, classes, filters. A value that cannot be written is an ArgumentException and leaves the batch as it was.
public sealed partial class RtnetlinkBatch
{
    /// <summary>Adds a queueing discipline in the place of the kernel's default. EEXIST when somebody has put one there.</summary>
    public RtnetlinkBatch AddQdisc(Qdisc qdisc) => Set(RTM_NEWQDISC, NetlinkFlags.Exclusive, "add qdisc", qdisc);

    /// <summary>
    /// Adds a queueing discipline, changes the one of that kind and handle, or replaces one of another handle. A <see cref="ClsactQdisc"/> that is
    /// there keeps its filters. The kernel refuses to change an <see cref="HtbQdisc"/>.
    /// </summary>
    public RtnetlinkBatch ReplaceQdisc(Qdisc qdisc) => Set(RTM_NEWQDISC, NetlinkFlags.Replace, "replace qdisc", qdisc);

    /// <summary>Removes the queueing discipline under <paramref name="parent"/> with its classes and filters.</summary>
    public RtnetlinkBatch DeleteQdisc(int link, TcHandle parent, bool ignoreMissing = false) =>
        Delete(RTM_DELQDISC, "delete qdisc", new tcmsg { tcm_ifindex = link, tcm_parent = parent.Value }, ignoreMissing);

    /// <summary>Adds a class. EEXIST when the handle is taken.</summary>
    public RtnetlinkBatch AddClass(TcClass @class) => Set(RTM_NEWTCLASS, NetlinkFlags.Exclusive, "add class", @class);

    /// <summary>Adds a class, or changes the one with that handle.</summary>
    public RtnetlinkBatch ReplaceClass(TcClass @class) => Set(RTM_NEWTCLASS, NetlinkFlags.None, "replace class", @class);

    /// <summary>Removes a class. EBUSY while it has children or a filter leads to it.</summary>
    public RtnetlinkBatch DeleteClass(int link, TcHandle handle, bool ignoreMissing = false) =>
        Delete(RTM_DELTCLASS, "delete class", new tcmsg { tcm_ifindex = link, tcm_handle = handle.Value }, ignoreMissing);

    /// <summary>Adds a filter. EEXIST when there is one with that priority and handle.</summary>
    public RtnetlinkBatch AddFilter(TcFilter filter) => Set(RTM_NEWTFILTER, NetlinkFlags.Exclusive, "add filter", filter);

    /// <summary>Adds a filter, or changes the one with that priority and handle between two packets.</summary>
    /// <exception cref="ArgumentException">Priority or handle is 0, with which each call would add one more.</exception>
    public RtnetlinkBatch ReplaceFilter(TcFilter filter) => filter.Priority == 0 || filter.Handle == 0
        ? throw new ArgumentException("A filter is replaced by its priority and its handle: give both, or add it.", nameof(filter))
        : Set(RTM_NEWTFILTER, NetlinkFlags.Replace, "replace filter", filter);

    /// <summary>Removes a filter; with handle 0, all of its priority.</summary>
    /// <exception cref="ArgumentException">The priority is 0.</exception>
    public RtnetlinkBatch DeleteFilter(TcFilter filter, bool ignoreMissing = false)
    {
        if (filter.Priority == 0)
        {
            throw new ArgumentException("A filter is removed by its priority: give it, or take the filter from the list.", nameof(filter));
        }

        Request(RTM_DELTFILTER, NetlinkFlags.None, "delete filter", filter.Kind, filter, static (w, f) => f.WriteIdentity(w), ignoreMissing ? Errno.ENOENT : Errno.None);
        return this;
    }

    private RtnetlinkBatch Set(ushort type, NetlinkFlags flags, string operation, TcObject value)
    {
        Request(type, NetlinkFlags.Create | flags, operation, value.Kind, value, static (writer, value) => value.Write(writer));
        return this;
    }

    private RtnetlinkBatch Delete(ushort type, string operation, tcmsg header, bool ignoreMissing)
    {
        Begin(type, NetlinkFlags.None, operation, null, ignoreMissing ? Errno.ENOENT : Errno.None);
        Append(header);
        EndMessage();
        return this;
    }
}
