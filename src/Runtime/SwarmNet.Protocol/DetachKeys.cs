namespace SwarmNet.Protocol;

/// <summary>Looks for the keys that leave a container running, in what is typed. Keys that may begin them are held back until the next one.</summary>
/// <param name="text">Such as <c>ctrl-p,ctrl-q</c>, which is also meant when it is empty.</param>
/// <exception cref="FormatException">There is no such key.</exception>
public sealed class DetachKeys(string text)
{
    private readonly byte[] _sequence = Parse(text.Length > 0 ? text : "ctrl-p,ctrl-q");
    private int _typed;

    /// <summary>As they were asked for.</summary>
    public string Text => text;

    /// <summary>Whether all of them were typed.</summary>
    public bool AreTyped => _typed == _sequence.Length;

    /// <summary>Reads <c>ctrl-p,ctrl-q</c>, <c>a</c> or <c>DEL</c>.</summary>
    /// <exception cref="FormatException">There is no such key.</exception>
    public static byte[] Parse(string text) => [.. text.Split(',').Select(key => key switch
    {
        [var letter] when char.IsAscii(letter) => (byte)letter,
        ['c', 't', 'r', 'l', '-', var letter] when letter is (>= 'a' and <= 'z') or (>= '@' and <= '_' and not (>= 'A' and <= 'Z')) => (byte)(letter & 0x1F),
        "DEL" => (byte)127,
        _ => throw new FormatException($"Unknown character: '{key}'"),
    })];

    /// <summary>What of typed keys is for the container.</summary>
    public byte[] Pass(ReadOnlySpan<byte> keys)
    {
        var passed = new List<byte>(keys.Length);
        foreach (var key in keys)
        {
            if (key != _sequence[_typed])
            {
                passed.AddRange(_sequence.AsSpan(0, _typed));
                _typed = 0;
            }

            if (key != _sequence[_typed])
            {
                passed.Add(key);
            }
            else if (++_typed == _sequence.Length)
            {
                break;
            }
        }

        return [.. passed];
    }
}
