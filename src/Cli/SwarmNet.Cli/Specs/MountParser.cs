using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose.Notation;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Specs;

/// <summary>The value of <c>--mount</c>: <c>type=volume,source=data,target=/data,readonly</c>.</summary>
internal sealed class MountParser
{
    private readonly Mount _mount = new() { Type = "volume" };

    private BindOptions Bind => _mount.BindOptions ??= new();

    private VolumeOptions Volume => _mount.VolumeOptions ??= new() { DriverConfig = new() };

    private TmpfsOptions Tmpfs => _mount.TmpfsOptions ??= new();

    public static Mount Parse(string text)
    {
        var parser = new MountParser();
        foreach (var field in Csv.Fields(text))
        {
            parser.Field(field);
        }

        parser.Check();
        return parser._mount;
    }

    private void Field(string field)
    {
        var key = KeyValue.Cut(field, out var value).ToLowerInvariant();
        if (value is null)
        {
            switch (key)
            {
                case "readonly" or "ro":
                    _mount.ReadOnly = true;
                    return;
                case "volume-nocopy":
                    Volume.NoCopy = true;
                    return;
                case "bind-nonrecursive":
                    throw new FormatException("bind-nonrecursive is deprecated, use bind-recursive=disabled instead");
                default:
                    throw new FormatException($"invalid field '{field}' must be a key=value pair");
            }
        }

        switch (key)
        {
            case "type":
                _mount.Type = value.ToLowerInvariant();
                break;
            case "source" or "src":
                _mount.Source = value == "." || value.StartsWith("./", StringComparison.Ordinal) ? Path.GetFullPath(value) : value;
                break;
            case "target" or "dst" or "destination":
                _mount.Target = value;
                break;
            case "readonly" or "ro":
                _mount.ReadOnly = TrueOrAbsent(key, value);
                break;
            case "consistency":
                _mount.Consistency = value.ToLowerInvariant();
                break;
            case "bind-propagation":
                Bind.Propagation = value.ToLowerInvariant();
                break;
            case "bind-recursive":
                BindRecursive(key, value);
                break;
            case "bind-create-src":
                Bind.CreateMountpoint = TrueOrAbsent(key, value);
                break;
            case "bind-nonrecursive":
                throw new FormatException("bind-nonrecursive is deprecated, use bind-recursive=disabled instead");
            case "volume-subpath":
                Volume.Subpath = value;
                break;
            case "volume-nocopy":
                Volume.NoCopy = TrueOrAbsent(key, value);
                break;
            case "volume-label":
                Add(Volume.Labels ??= new Dictionary<string, string>(), value);
                break;
            case "volume-driver":
                Volume.DriverConfig!.Name = value;
                break;
            case "volume-opt":
                Add(Volume.DriverConfig!.Options ??= new Dictionary<string, string>(), value);
                break;
            case "image-subpath":
                (_mount.ImageOptions ??= new()).Subpath = value;
                break;
            case "tmpfs-size":
                Tmpfs.SizeBytes = Try(() => Quantity.Bytes(value), key, value);
                break;
            case "tmpfs-mode":
                Tmpfs.Mode = Try(() => Convert.ToUInt32(value, 8), key, value);
                break;
            default:
                throw new FormatException($"unexpected key '{key}' in '{field}'");
        }
    }

    private void Check()
    {
        if (string.IsNullOrEmpty(_mount.Type))
        {
            throw new FormatException("type is required");
        }

        if (string.IsNullOrEmpty(_mount.Target))
        {
            throw new FormatException("target is required");
        }

        OnlyFor("bind", _mount.BindOptions);
        OnlyFor("volume", _mount.VolumeOptions, "cluster");
        OnlyFor("image", _mount.ImageOptions);
        OnlyFor("tmpfs", _mount.TmpfsOptions);
        var readOnly = _mount.ReadOnly == true;
        if (_mount.BindOptions?.ReadOnlyNonRecursive == true && !readOnly)
        {
            throw new FormatException("option 'bind-recursive=writable' requires 'readonly' to be specified in conjunction");
        }

        if (_mount.BindOptions?.ReadOnlyForceRecursive == true)
        {
            if (!readOnly)
            {
                throw new FormatException("option 'bind-recursive=readonly' requires 'readonly' to be specified in conjunction");
            }

            if (_mount.BindOptions.Propagation != "rprivate")
            {
                throw new FormatException("option 'bind-recursive=readonly' requires 'bind-propagation=rprivate' to be specified in conjunction");
            }
        }
    }

    private void OnlyFor(string type, object? options, string? alsoFor = null)
    {
        if (options is not null && _mount.Type != type && _mount.Type != alsoFor)
        {
            throw new FormatException($"cannot mix '{type}-*' options with mount type '{_mount.Type}'");
        }
    }

    private void BindRecursive(string key, string value)
    {
        switch (value)
        {
            case "enabled":
                break;
            case "disabled":
                Bind.NonRecursive = true;
                break;
            case "writable":
                Bind.ReadOnlyNonRecursive = true;
                break;
            case "readonly":
                Bind.ReadOnlyForceRecursive = true;
                break;
            default:
                throw new FormatException(
                    $"invalid value for {key}: {value} (must be \"enabled\", \"disabled\", \"writable\", or \"readonly\")");
        }
    }

    private static bool? TrueOrAbsent(string key, string value) =>
        BooleanText.Parse(value) ?? throw new FormatException($"invalid value for {key}: {value}") ? true : null;

    private static void Add(IDictionary<string, string> map, string pair) => map[KeyValue.Cut(pair, out var value)] = value ?? "";

    private static T Try<T>(Func<T> parse, string key, string value)
    {
        try
        {
            return parse();
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException)
        {
            throw new FormatException(string.Create(CultureInfo.InvariantCulture, $"invalid value for {key}: {value}"));
        }
    }
}
