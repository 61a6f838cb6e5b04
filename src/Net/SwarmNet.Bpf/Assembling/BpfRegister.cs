namespace SwarmNet.Bpf;

/// <summary>The registers, 64 bits each. A call takes R1 to R5 and spoils them; R6 to R9 stay.</summary>
public enum BpfRegister
{
    /// <summary>Result of a call, and of the program.</summary>
    R0 = 0,

    /// <summary>First argument; at the start the context.</summary>
    R1 = 1,

    /// <summary>Argument.</summary>
    R2 = 2,

    /// <summary>Argument.</summary>
    R3 = 3,

    /// <summary>Argument.</summary>
    R4 = 4,

    /// <summary>Argument.</summary>
    R5 = 5,

    /// <summary>Kept over calls.</summary>
    R6 = 6,

    /// <summary>Kept over calls.</summary>
    R7 = 7,

    /// <summary>Kept over calls.</summary>
    R8 = 8,

    /// <summary>Kept over calls.</summary>
    R9 = 9,

    /// <summary>Frame pointer, read-only: the stack is the 512 bytes below it.</summary>
    R10 = 10,
}
