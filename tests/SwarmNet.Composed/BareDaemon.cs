using System.Runtime.InteropServices;

namespace SwarmNet.Composed;

/// <summary>Starts the program of the project SwarmNet.Bare, whose folder has no assembly of the features.</summary>
internal static partial class BareDaemon
{
    /// <summary>Returns only if the program cannot be started.</summary>
    public static int Exec(string[] arguments)
    {
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        var configuration = framework.Parent!;
        var tests = configuration.Parent!.Parent!.Parent!.FullName;
        var program = Path.Combine(tests, "SwarmNet.Bare", "bin", configuration.Name, framework.Name, "SwarmNet.Daemon");
        _ = Execv(program, [program, .. arguments, null]);
        Console.Error.WriteLine($"{program}: {Marshal.GetLastPInvokeErrorMessage()}");
        return 1;
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execv(string path, string?[] arguments);
}
