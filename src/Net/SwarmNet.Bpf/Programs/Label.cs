namespace SwarmNet.Bpf.Programs;

/// <summary>A place in a program, for exits that several paths share and for loops. The verifier must see that a loop ends.</summary>
public sealed class Label
{
    internal Label(string name) => Name = name;

    internal string Name { get; }
}
