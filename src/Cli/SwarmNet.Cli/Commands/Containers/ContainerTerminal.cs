using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Commands;

/// <summary>The size of a terminal in a container, which follows ours.</summary>
internal static class ContainerTerminal
{
    private const int Attempts = 10;

    /// <summary>Sets the size now and whenever ours changes, until disposed.</summary>
    /// <param name="client">Of the engine.</param>
    /// <param name="path">Of the process: <c>/containers/ID</c> or <c>/exec/ID</c>.</param>
    public static IDisposable Follow(EngineClient client, string path)
    {
        var changes = Signals.OnResize(() => Resize(client, path, 0));
        if (!Resize(client, path, 0))
        {
            // An engine may answer before the process has its terminal.
            Task.Run(() => TryAgain(client, path));
        }

        return changes;
    }

    /// <summary>As <see cref="Follow"/>, for a process that runs already: programs draw anew only when the size changes.</summary>
    public static IDisposable FollowAnew(EngineClient client, string path)
    {
        Resize(client, path, 1);
        return Follow(client, path);
    }

    private static void TryAgain(EngineClient client, string path)
    {
        var attempt = 1;
        do
        {
            Thread.Sleep(TimeSpan.FromMilliseconds(10 * attempt));
        }
        while (!Resize(client, path, 0) && ++attempt <= Attempts);
    }

    /// <summary>False when the engine refused.</summary>
    private static bool Resize(EngineClient client, string path, int more)
    {
        var size = Terminal.Current.Size;
        return size.Rows == 0 || size.Columns == 0 || Resize(client, path, size.Rows + more, size.Columns + more);
    }

    /// <summary>To a size that is not our terminal's. False when the engine refused.</summary>
    public static bool Resize(EngineClient client, string path, int rows, int columns)
    {
        try
        {
            client.Post(string.Create(CultureInfo.InvariantCulture, $"{path}/resize?h={rows}&w={columns}"));
            return true;
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException)
        {
            // The process ended first; if not, it runs on in a terminal of another size.
            return false;
        }
    }
}
