using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>
/// A shim's process until it is told to start its container. It can be started early, and can create the container ahead. It ends when its
/// input does, so none outlives the daemon. See <see cref="ShimInput"/> for its side.
/// </summary>
internal sealed class WaitingShim : IDisposable
{
    private readonly ShimOrder _order;
    private readonly Task<Process> _process;

    /// <param name="program">The program and its first arguments.</param>
    /// <param name="order">What it is to do. The network namespace follows later.</param>
    public WaitingShim(IReadOnlyList<string> program, ShimOrder order)
    {
        _order = order;
        _process = Task.Run(() => Spawn(program, order));
    }

    /// <summary>Identifies what it has created the container from; null if it has not.</summary>
    public string? Basis { get; private set; }

    /// <summary>Whether it still waits, and with this order.</summary>
    public bool Awaits(ShimOrder order) =>
        !_process.IsFaulted && !(_process.IsCompleted && _process.Result.HasExited)
        && _order.ToArguments().SequenceEqual(order.ToArguments());

    /// <summary>Has the runtime create the container. The start reports a failure.</summary>
    /// <returns>A task that ends when the runtime has finished.</returns>
    public async Task<Task> BeginCreationAsync(string networkNamespace, string basis, Action<string> withoutScope)
    {
        var shim = await _process;
        Basis = basis;
        await PlaceAsync(shim, withoutScope);
        Send(shim, networkNamespace + ShimInput.Create, isLast: false);
        return shim.StandardError.BaseStream.ReadAsync(new byte[1]).AsTask();
    }

    /// <summary>Tells the shim to start the container, and lets go of it.</summary>
    /// <param name="networkNamespace">The container's; empty for the host's.</param>
    /// <param name="withoutScope">Called with the reason if systemd gives the container no scope. It runs all the same.</param>
    /// <param name="hasFile">Completes when the shim has written the file that says which process it is.</param>
    /// <exception cref="IOException">It has ended before that.</exception>
    /// <exception cref="Win32Exception">It could not be started.</exception>
    public async Task StartAsync(string networkNamespace, Action<string> withoutScope, Task hasFile)
    {
        using var shim = await _process;
        await (Basis is null ? PlaceAsync(shim, withoutScope) : Task.CompletedTask);
        Send(shim, (Basis is null ? networkNamespace : "") + ShimInput.Start, isLast: true);
        await Task.WhenAny(hasFile, shim.WaitForExitAsync());

        // One that finds another shim there leaves without a fault.
        if (!hasFile.IsCompleted && shim.ExitCode != 0)
        {
            var log = Path.Combine(_order.Folder, "io", ShimOrder.LogName);
            var said = (Basis is null ? await shim.StandardError.ReadToEndAsync() : "")
                + (File.Exists(log) ? await File.ReadAllTextAsync(log) : "");
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"it ended with {shim.ExitCode}: {said.Trim()}"));
        }
    }

    /// <summary>Returns when the shim has ended without starting the container.</summary>
    public async Task DismissAsync()
    {
        await ((Task)_process).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_process.IsCompletedSuccessfully)
        {
            using var shim = await _process;
            Send(shim, "", isLast: true);
            await shim.WaitForExitAsync();
        }
    }

    public void Dispose() => _ = DismissAsync();

    private static Process Spawn(IReadOnlyList<string> program, ShimOrder order)
    {
        var start = new ProcessStartInfo(program[0], [.. program.Skip(1), .. order.ToArguments()])
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        foreach (var name in start.Environment.Keys.Where(static name => !name.StartsWith("DOTNET_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        return Programs.Start(start);
    }

    private static void Send(Process shim, string text, bool isLast)
    {
        var input = shim.StandardInput.BaseStream;
        try
        {
            input.Write(System.Text.Encoding.UTF8.GetBytes(text));
        }
        catch (IOException)
        {
            // A shim that has not got the whole text must not wait for more. Its end is noticed in a moment.
            isLast = true;
        }
        catch (ObjectDisposedException)
        {
            // An earlier write has failed.
        }

        if (isLast)
        {
            input.Dispose();
        }
    }

    private async Task PlaceAsync(Process shim, Action<string> withoutScope)
    {
        try
        {
            if (Cgroups.ScopeOf(_order.Cgroup) is { Length: > 0 } scope)
            {
                await SystemdScope.StartAsync(scope, shim.Id);
            }
        }
        catch (IOException e)
        {
            withoutScope(e.Message);
        }
    }
}
