namespace SwarmNet.Netlink;

/// <summary>
/// The field behind a property of a record that tells how an object fares (counters, carrier) and not what it is: all are equal, so the
/// record's comparison passes over it.
/// </summary>
internal readonly record struct Observed<T>(T Value)
{
    public bool Equals(Observed<T> other) => true;

    public override int GetHashCode() => 0;
}
