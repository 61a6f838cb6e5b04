using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;

namespace SwarmNet.EngineApi.Json;

/// <summary>
/// The JSON form of a message: one row per member, with its name, getter and setter, from which both writing and reading follow.
/// Rows are typed lambdas, because protobuf's descriptors reach fields by reflection, which is slow when compiled ahead of time.
/// </summary>
/// <remarks>
/// A zero value is not written (Go's <c>omitempty</c>), and leaves the field as it is when it is read. A mark after the name changes
/// that: <c>!</c> is always written, and <c>*</c> is a pointer. A row without a setter is only written.
/// </remarks>
/// <param name="goType">The name of Docker's struct, for error messages.</param>
internal sealed class JsonTable<T>(string goType = "") : IEnumerable
    where T : class, new()
{
    private readonly List<Action<Utf8JsonWriter, T>> _writers = [];
    private readonly List<Action<GoObject, T>> _readers = [];

    private string GoType => goType;

    private T Empty { get; } = new();

    /// <summary>Reads the members into <paramref name="target"/>, or into a new message.</summary>
    public T Read(GoObject body, T? target)
    {
        target ??= new();
        _readers.ForEach(read => read(body, target));
        return target;
    }

    public T Read(GoObject body) => Read(body, null);

    public void Write(Utf8JsonWriter json, T value)
    {
        json.WriteStartObject();
        WriteMembers(json, value);
        json.WriteEndObject();
    }

    /// <summary>Writes a member of the open object, or nothing for null.</summary>
    public void Write(Utf8JsonWriter json, string name, T? value)
    {
        if (value is not null)
        {
            json.WritePropertyName(name);
            Write(json, value);
        }
    }

    public void WriteMembers(Utf8JsonWriter json, T? value)
    {
        value ??= Empty;
        foreach (var write in CollectionsMarshal.AsSpan(_writers))
        {
            write(json, value);
        }
    }

    // Most rows are strings, lists and maps. Theirs are written out, which saves two indirect calls each in a long listing.
    public void Add(string name, Func<T, string> get, Action<T, string>? set = null)
    {
        var (key, isAlways) = (Key(name), name.EndsWith('!'));
        _writers.Add((json, source) =>
        {
            if (get(source) is var text && (isAlways || text.Length > 0))
            {
                json.WriteString(key, text);
            }
        });
        AddReader(key, set, v => v.Length == 0, (body, member) => body.String(member));
    }

    public void Add(string name, Func<T, bool> get, Action<T, bool>? set = null) =>
        Add(name, get, set, v => !v, (json, key, v) => json.WriteBoolean(key, v), (body, key) => body.Bool(key));

    public void Add(string name, Func<T, bool?> get, Action<T, bool?> set) =>
        Add(name, get, set, v => v is null, (json, key, v) => json.WriteBoolean(key, v!.Value), (body, key) => body.OptionalBool(key));

    public void Add(string name, Func<T, int> get, Action<T, int>? set = null) => Add(
        name, get, set, v => v == 0, (json, key, v) => json.WriteNumber(key, v),
        (body, key) => int.CreateSaturating(body.Int64(key, "int")));

    public void Add(string name, Func<T, uint> get, Action<T, uint>? set = null) =>
        Add(name, get, set, v => v == 0, (json, key, v) => json.WriteNumber(key, v), (body, key) => body.UInt32(key));

    public void Add(string name, Func<T, long> get, Action<T, long>? set = null) =>
        Add(name, get, set, v => v == 0, (json, key, v) => json.WriteNumber(key, v), (body, key) => body.Int64(key));

    public void Add(string name, Func<T, long?> get, Action<T, long?> set) =>
        Add(name, get, set, v => v is null, (json, key, v) => json.WriteNumber(key, v!.Value), (body, key) => body.OptionalInt64(key));

    public void Add(string name, Func<T, ulong> get, Action<T, ulong>? set = null) =>
        Add(name, get, set, v => v == 0, (json, key, v) => json.WriteNumber(key, v), (body, key) => body.UInt64(key));

    public void Add(string name, Func<T, float> get, Action<T, float> set) =>
        Add(name, get, set, v => v == 0, (json, key, v) => json.Float(key, v), (body, key) => body.Single(key));

    public void Add(string name, Func<T, ByteString> get, Action<T, ByteString>? set = null) => Add(
        name, get, set, v => v.IsEmpty, (json, key, v) => json.WriteBase64String(key, v.Span),
        (body, key) => UnsafeByteOperations.UnsafeWrap(body.Bytes(key)));

    public void Add(string name, Func<T, Timestamp?> get) =>
        Add(name, get, null, v => v is null or { Seconds: 0 }, (json, key, v) => json.WriteString(key, GoTime.Format(v)), null);

    /// <summary>Nanoseconds. In a pointer, 0 is a value.</summary>
    public void Add(string name, Func<T, Duration?> get, Action<T, Duration?> set) => Add(
        name, get, set, name.EndsWith('*') ? v => v is null : v => GoTime.Nanoseconds(v) == 0,
        (json, key, v) => json.WriteNumber(key, GoTime.Nanoseconds(v)),
        (body, key) => body.OptionalInt64(key, "time.Duration") is { } nanoseconds ? GoTime.Duration(nanoseconds) : null);

    public void Add(string name, Func<T, RepeatedField<string>> get) =>
        Add((json, source) => json.StringListIfAny(name, get(source)), (body, target) => get(target).Add(body.Strings(name)));

    public void Add(string name, Func<T, MapField<string, string>> get)
    {
        var key = Key(name).Value;
        Add(
            key == name ? (json, source) => json.MapIfAny(key, get(source)) : (json, source) => json.Map(key, get(source)),
            (body, target) => get(target).Add(body.Map(key)));
    }

    /// <summary>An enumeration, which is always written.</summary>
    public void Add<TEnum>(string name, WordTable<TEnum> words, Func<T, TEnum> get, Action<T, TEnum>? set = null)
        where TEnum : struct, System.Enum =>
        Add(name, get, set, _ => false, (json, key, v) => json.WriteString(key, words[v]), (body, key) => words.Read(body.String(key)));

    public void Add<TItem>(string name, JsonTable<TItem> table, Func<T, RepeatedField<TItem>> get)
        where TItem : class, new()
    {
        Action<Utf8JsonWriter, TItem> write = table.Write;
        Add(
            (json, source) => json.ListIfAny(name, get(source), write),
            (body, target) => get(target).Add(body.Objects(name, table.GoType).Select(table.Read)));
    }

    /// <summary>A message. One that is not set is written as an empty one with <c>!</c>, and as <c>null</c> with <c>*</c>.</summary>
    public void Add<TPart>(string name, JsonTable<TPart> table, Func<T, TPart?> get, Action<T, TPart>? set = null)
        where TPart : class, IMessage, new()
    {
        var (key, fallback, isPointer) = (Key(name), name.EndsWith('!') ? table.Empty : null, name.EndsWith('*'));
        _writers.Add((json, value) =>
        {
            if ((get(value) ?? fallback) is { } part)
            {
                json.WritePropertyName(key);
                table.Write(json, part);
            }
            else if (isPointer)
            {
                json.WriteNull(key);
            }
        });
        _readers.Add((body, target) =>
        {
            if (set is not null && body.Object(key.Value, table.GoType) is { } part)
            {
                set(target, table.Read(part, get(target)));
            }
        });
    }

    /// <summary>An object that has no message of its own: its rows are about this one.</summary>
    public void Add(string name, JsonTable<T> table, Func<T, bool> exists, Action<T>? create = null) => Add(
        (json, value) => table.Write(json, name, exists(value) ? value : null),
        (body, target) =>
        {
            if (body.Object(name, table.GoType) is { } part)
            {
                create?.Invoke(target);
                table.Read(part, target);
            }
        });

    /// <summary>An embedded struct: the members of a message, without an object around them.</summary>
    public void Add<TPart>(JsonTable<TPart> table, Func<T, TPart?> get, Action<T, TPart>? set = null)
        where TPart : class, new() => Add(
        (json, value) => table.WriteMembers(json, get(value)),
        (body, target) => set?.Invoke(target, table.Read(body, get(target))));

    /// <summary>A row that is written and read by hand.</summary>
    public void Add(Action<Utf8JsonWriter, T> write, Action<GoObject, T> read)
    {
        _writers.Add(write);
        _readers.Add(read);
    }

    /// <summary>A step of reading only: a member that is never shown, a default, or a check of the rows above.</summary>
    public void Add(Action<GoObject, T> read) => _readers.Add(read);

    IEnumerator IEnumerable.GetEnumerator() => _writers.GetEnumerator();

    private static JsonEncodedText Key(string name) => JsonEncodedText.Encode(name.TrimEnd('!', '*'));

    private void Add<TValue>(
        string name, Func<T, TValue> get, Action<T, TValue>? set, Func<TValue, bool> isZero,
        Action<Utf8JsonWriter, JsonEncodedText, TValue> write, Func<GoObject, string, TValue>? read)
    {
        var (key, isAlways) = (Key(name), name.EndsWith('!'));
        _writers.Add((json, source) =>
        {
            var value = get(source);
            if (isAlways || !isZero(value))
            {
                write(json, key, value);
            }
        });
        AddReader(key, set, isZero, read);
    }

    private void AddReader<TValue>(
        JsonEncodedText key, Action<T, TValue>? set, Func<TValue, bool> isZero, Func<GoObject, string, TValue>? read) =>
        _readers.Add((body, target) =>
        {
            if (set is not null && read!(body, key.Value) is var value && !isZero(value))
            {
                set(target, value);
            }
        });
}
