namespace SwarmNet.Dns;

/// <summary>
/// Places that clients share: one gets another while it holds fewer than are free. So one alone may have half, and n greedy ones settle at 1/(n+1) each, which
/// leaves as much for everybody else (the dynamic thresholds of Choudhury and Hahne, 1998).
/// </summary>
internal sealed class FairShares(int total)
{
    private readonly Dictionary<UInt128, int> _held = [];
    private int _free = total;

    public bool TryTake(UInt128 client)
    {
        var held = _held.GetValueOrDefault(client);
        if (held >= _free)
        {
            return false;
        }

        (_held[client], _free) = (held + 1, _free - 1);
        return true;
    }

    public void Return(UInt128 client)
    {
        _free++;
        if (--_held[client] == 0)
        {
            _held.Remove(client);
        }
    }
}
