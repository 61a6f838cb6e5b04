using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Dispatcher;

/// <summary>What a feature tells nodes together with their tasks, for one term of leadership. Thread-safe.</summary>
public interface IAssignmentExtension
{
    /// <summary>Whether every stream must look again after this change of a service, a network or the cluster.</summary>
    bool ConcernsAllNodes(in StoreEvent change);

    /// <summary>Starts one node's stream.</summary>
    IStream Open(string nodeId);

    /// <summary>Remembers what one stream has sent.</summary>
    interface IStream
    {
        /// <summary>The networks for which it must look again when any node's task gets or loses an address there.</summary>
        IEnumerable<string> WatchedNetworks { get; }

        /// <summary>Adds what has changed since the last call; false if nothing has.</summary>
        bool AddChanges(StoreView view, AssignmentsMessage message);
    }
}
