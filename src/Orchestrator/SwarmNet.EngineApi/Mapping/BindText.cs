using SwarmNet.Grammar;
using SwarmNet.Protocol;
using Propagation = SwarmNet.Protocol.Mount.Types.BindOptions.Types.MountPropagation;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>Mounts as <c>docker run -v</c> sends them: <c>SOURCE:TARGET[:OPTIONS]</c>, where a source without a slash is a volume's name.</summary>
internal static class BindText
{
    /// <summary>Reads one. Throws <see cref="ConversionException"/> with Docker's text.</summary>
    public static Mount Parse(string text)
    {
        if (text.StartsWith('/') && !text.Contains(':', StringComparison.Ordinal))
        {
            // A path alone asks for an anonymous volume.
            return new Mount { Type = Mount.Types.MountType.Volume, Target = text };
        }

        if (!VolumeSpec.TryParse(text, out var spec) || spec.Source is null)
        {
            throw new ConversionException($"invalid volume specification: '{text}'");
        }

        var isBind = spec.Source.StartsWith('/');
        if (!spec.Target.StartsWith('/'))
        {
            throw new ConversionException(
                $"invalid volume specification: '{text}': invalid mount config for type \"{(isBind ? "bind" : "volume")}\": "
                + $"invalid mount path: '{spec.Target}' mount path must be absolute");
        }

        var type = isBind ? Mount.Types.MountType.Bind : Mount.Types.MountType.Volume;
        var mount = new Mount { Type = type, Source = spec.Source, Target = spec.Target };
        if (isBind)
        {
            mount.BindOptions = new Mount.Types.BindOptions { CreateMountpoint = true };
        }

        foreach (var option in spec.Options)
        {
            switch (VolumeSpec.KindOf(option))
            {
                case VolumeOption.ReadOnly:
                    mount.Readonly = true;
                    break;

                // Labels of SELinux, and advice for virtual machines' file systems: nothing to do on this host.
                case VolumeOption.ReadWrite or VolumeOption.Relabel or VolumeOption.Consistency:
                    break;
                case VolumeOption.NoCopy when !isBind:
                    mount.VolumeOptions = new Mount.Types.VolumeOptions { Nocopy = true };
                    break;
                case VolumeOption.Propagation when isBind:
                    mount.BindOptions!.Propagation = Enum.Parse<Propagation>(option, ignoreCase: true);
                    break;
                case VolumeOption.Propagation:
                    throw new ConversionException($"invalid mount config for type \"volume\": the mode {option} is only for binds");
                default:
                    throw new ConversionException($"invalid mode: {option}");
            }
        }

        return mount;
    }
}
