using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>What of a container's output is kept.</summary>
/// <param name="IsKept">False with the driver <c>none</c>.</param>
/// <param name="FileBytes">A file that has reached this is followed by the next.</param>
/// <param name="Files">Files kept.</param>
/// <param name="IsCompressed">Files that are full are compressed.</param>
internal sealed record ContainerLogLimits(bool IsKept, long FileBytes, int Files, bool IsCompressed = false)
{
    private const long DefaultFileBytes = 10 << 20;
    private const int DefaultFiles = 3;

    /// <summary>Whether the current file also has Docker's name, <c>ID-json.log</c> in the container's folder, for log shippers.</summary>
    public bool HasDockerName { get; init; }

    /// <summary>Of a driver's options.</summary>
    public static ContainerLogLimits Of(LogDriverOptions options) =>
        new(options.Driver != "none", options.FileBytes ?? DefaultFileBytes, options.Files ?? DefaultFiles, options.CompressesFiles)
        {
            HasDockerName = options.Driver is "" or "json-file",
        };

    /// <summary>Reads a log driver's options.</summary>
    /// <exception cref="ContainerException">Another driver, or an option that is not supported or cannot be read.</exception>
    public static LogDriverOptions Read(Driver driver)
    {
        try
        {
            return LogDriverOptions.Parse(driver);
        }
        catch (FormatException e)
        {
            throw new ContainerException(e.Message, inner: e);
        }
    }

    /// <summary>As in Docker: the engine's options count where the container has its driver, each unless the container sets it.</summary>
    public static Driver WithDefaults(Driver driver, Driver engine)
    {
        if (driver.Name.Length > 0 && driver.Name != engine.Name)
        {
            return driver;
        }

        var merged = engine.Clone();
        foreach (var (name, value) in driver.Options)
        {
            merged.Options[name] = value;
        }

        return merged;
    }
}
