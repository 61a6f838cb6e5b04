using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace SwarmNet.Linux;

/// <summary>Collects what our bindings claim as C static assertions and lets the compiler judge them against the real headers.</summary>
internal sealed class CHeaderAssertions
{
    private const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance | BindingFlags.DeclaredOnly;

    private readonly StringBuilder _source = new();

    internal CHeaderAssertions(params string[] headers)
    {
        _source.AppendLine("#define _GNU_SOURCE");
        _source.AppendLine("#include <stddef.h>");
        foreach (string header in headers)
        {
            _source.AppendLine(CultureInfo.InvariantCulture, $"#include <{header}>");
        }
    }

    /// <summary>Number of assertions so far.</summary>
    internal int Count { get; private set; }

    internal void Equal(string expression, long value)
    {
        _source.AppendLine(CultureInfo.InvariantCulture, $"_Static_assert((long)({expression}) == {value}L, \"{expression} is not {value}\");");
        Count++;
    }

    /// <summary>All constants of a class, by their own names.</summary>
    internal void Constants(Type type, Func<string, bool> isHeaderName)
    {
        foreach (FieldInfo field in type.GetFields(All).Where(f => f.IsLiteral && f.FieldType != typeof(string) && isHeaderName(f.Name)))
        {
            Equal(field.Name, Convert.ToInt64(field.GetRawConstantValue(), CultureInfo.InvariantCulture));
        }
    }

    /// <summary>All values of an enum, in rising order as unsigned numbers, by their names in C.</summary>
    internal void Values<T>(string prefix, params string[] names)
        where T : struct, Enum
    {
        Assert.That(names, Has.Length.EqualTo(Enum.GetValues<T>().Length), typeof(T).Name);
        foreach ((string name, T value) in names.Zip(Enum.GetValues<T>()))
        {
            Equal(prefix + name, Convert.ToInt64(value, CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Size of a struct and offsets of its fields, except the reserved ones: the kernel renames those when it uses them.</summary>
    internal void Struct(Type type, string cName)
    {
        Equal($"sizeof({cName})", Marshal.SizeOf(type));
        foreach (FieldInfo field in type.GetFields(All).Where(f => !f.IsStatic && !IsReserved(f.Name)))
        {
            Equal($"offsetof({cName}, {field.Name})", Marshal.OffsetOf(type, field.Name));
        }
    }

    /// <summary>Size of a struct and offsets of members. What lies behind them may be private, so they are found by changing one byte after the other.</summary>
    internal void Members<T>(string cName, params string[] members)
        where T : unmanaged
    {
        Equal($"sizeof({cName})", Unsafe.SizeOf<T>());
        foreach (string member in members)
        {
            Equal($"offsetof({cName}, {member})", Enumerable.Range(0, Unsafe.SizeOf<T>()).First(at => !Equals(Read(WithByte<T>(at), member), Read(default(T), member))));
        }
    }

    /// <summary>Compiles; fails the test with the compiler's words.</summary>
    internal void Verify()
    {
        string file = Path.Combine(Path.GetTempPath(), $"swarmnet-abi-{Environment.ProcessId}-{Guid.NewGuid():N}.c");
        File.WriteAllText(file, _source.ToString());
        try
        {
            using Process gcc = Process.Start(new ProcessStartInfo("gcc", $"-std=gnu11 -fsyntax-only {file}") { RedirectStandardError = true })!;
            string errors = gcc.StandardError.ReadToEnd();
            gcc.WaitForExit();
            Assert.That(gcc.ExitCode, Is.Zero, errors);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static bool IsReserved(string member) =>
        member.Split('_')[^1].TrimEnd("0123456789".ToCharArray()) is "pad" or "res" or "resvd" or "reserved" or "unused";

    private static T WithByte<T>(int at)
        where T : unmanaged
    {
        T value = default;
        MemoryMarshal.AsBytes(new Span<T>(ref value))[at] = 1;
        return value;
    }

    private static object? Read<T>(T value, string member)
        where T : unmanaged =>
        typeof(T).GetField(member) is { } field ? field.GetValue(value) : typeof(T).GetProperty(member)!.GetValue(value);
}
