using Microsoft.Extensions.Logging;

namespace SwarmNet.Gossip.Swim;

/// <summary>Admits each warning once, and a few per minute. A warning that is held back is admitted when it recurs later.</summary>
internal sealed class WarningBudget(ILogger logger)
{
    public const int PerMinute = 16;
    private const int Remembered = 1024;

    private readonly HashSet<(UInt128 Host, string Subject)> _said = [];
    private readonly Queue<(UInt128 Host, string Subject)> _oldestFirst = [];
    private TimeSpan _minuteEnds;
    private int _count;

    public bool Admit(UInt128 host, string subject, TimeSpan now)
    {
        if (_said.Contains((host, subject)))
        {
            return false;
        }

        if (now >= _minuteEnds)
        {
            (_minuteEnds, _count) = (now + TimeSpan.FromMinutes(1), 0);
        }

        if (_count >= PerMinute)
        {
            if (_count == PerMinute)
            {
                _count++;
                logger.WarningsHeldBack(PerMinute);
            }

            return false;
        }

        if (_oldestFirst.Count == Remembered)
        {
            _said.Remove(_oldestFirst.Dequeue());
        }

        _count++;
        _oldestFirst.Enqueue((host, subject));
        return _said.Add((host, subject));
    }

    public bool HasAdmitted(UInt128 host, string subject) => _said.Contains((host, subject));
}
