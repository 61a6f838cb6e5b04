using System.Numerics;

namespace SwarmNet.Gossip.Swim;

/// <summary>Round robin in a random order (SWIM, section 4.3) without a shuffled list: a random start, and a random step that is prime to the count.</summary>
internal struct Round
{
    private int _count;
    private int _step;
    private int _index;

    /// <summary>Any <paramref name="count"/> calls in a row give every number below it. Another count draws another order.</summary>
    public int Next(int count, Random random)
    {
        if (count != _count)
        {
            (_count, _index) = (count, random.Next(count));
            do
            {
                _step = 1 + random.Next(count);
            }
            while (!BigInteger.GreatestCommonDivisor(_step, count).IsOne);
        }

        return _index = (_index + _step) % count;
    }
}
