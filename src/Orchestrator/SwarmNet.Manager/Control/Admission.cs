using Google.Protobuf;
using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Control;

/// <summary>Judges the change of one object as it would be stored. Throws <see cref="ControlException"/> to refuse the whole transaction.</summary>
/// <param name="view">The store before the transaction.</param>
/// <param name="before">Null for a new object.</param>
/// <param name="after">Null for one that is removed.</param>
public delegate void Admission(StoreView view, IMessage? before, IMessage? after);
