using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Grammar;
using LocalImage = SwarmNet.Protocol.LocalImage;

namespace SwarmNet.Cli.Commands;

/// <summary>Asks the registry (through the engine) for an image's digest, so that every node runs the same bytes.</summary>
internal static class ImagePin
{
    /// <summary>Writes digest and platforms into the spec; when the registry cannot be asked, returns its error.</summary>
    public static EngineException? Pin(Invocation invocation, ServiceSpec spec)
    {
        var container = spec.TaskTemplate!.ContainerSpec!;
        var image = ImageName.WithTag(container.Image ?? "");
        if (image.Contains('@', StringComparison.Ordinal) || !ImageParts.IsPullable(image))
        {
            return null;
        }

        // Docker's CLI sends "busybox:latest" for "busybox".
        container.Image = image;
        try
        {
            var credentials = RegistryAuth.Headers(invocation.Context.EngineChoice.Config, image);
            var answer = invocation.Context.Client.Get<DistributionInspectResponse>($"/distribution/{image}/json", credentials);
            var digest = answer.Descriptor.Digest;
            if (digest.Length == 0)
            {
                return null;
            }

            container.Image = $"{image}@{digest}";
            var platforms = (answer.Platforms ?? []).Select(platform => (platform.Architecture, Os: platform.OS))
                .Where(platform => platform.Architecture != "unknown" && platform.Os != "unknown")
                .Select(platform => platform with { Architecture = platform.Architecture == "arm" ? "" : platform.Architecture })
                .Distinct().ToList();
            if (platforms.Count > 0)
            {
                (spec.TaskTemplate.Placement ??= new()).Platforms =
                    [.. platforms.Select(platform => new SwarmPlatform { Architecture = platform.Architecture, OS = platform.Os })];
            }
        }
        catch (EngineException error)
        {
            return error;
        }

        return null;
    }

    /// <summary>For <c>service create</c> and <c>update</c>: pins by the registry, or else by content.</summary>
    /// <exception cref="CliException">The image needs a registry, and that does not say what the tag is now.</exception>
    public static void PinOrRefuse(Invocation invocation, ServiceSpec spec, ServiceSpec? running)
    {
        if (Pin(invocation, spec) is not { } failure)
        {
            return;
        }

        var container = spec.TaskTemplate!.ContainerSpec!;
        var (image, local) = (container.Image!, LocalPins(invocation));
        if (RunsDigestOf(running, image))
        {
            throw LookupError(invocation, image, failure, "leave out --image to keep the image that runs");
        }

        if (local.TryPin(spec, running))
        {
            local.PinDeferred(running is not null && invocation.Flags.IsSet("force") ? [spec.Name!] : []);
            return;
        }

        if (!local.IsOnNodes(spec, running))
        {
            throw LookupError(invocation, image, failure, "pass --no-resolve-image to let each node take what it finds under that tag");
        }

        if (running?.TaskTemplate?.ContainerSpec?.Image is { } pinned && ImageName.WithoutDigest(pinned) == ImageName.Familiar(image))
        {
            container.Image = pinned;
        }
    }

    /// <summary>
    /// For <c>service update</c>. Scripts rebuild an image and then force an update, so that takes the tag's new content.
    /// </summary>
    public static void PinUpdate(Invocation invocation, ServiceSpec spec, ServiceSpec running)
    {
        if (invocation.Flags.Changed("image"))
        {
            PinOrRefuse(invocation, spec, running);
        }
        else if (invocation.Flags.IsSet("force") && spec.TaskTemplate?.ContainerSpec is { Image: { } pinned } container
            && LocalImage.Of(pinned, container.Labels) is not null)
        {
            container.Image = ImageName.WithoutDigest(pinned);
            container.Image = LocalPins(invocation).TryPin(spec, running) ? container.Image : pinned;
            if (container.Image != pinned)
            {
                invocation.Error.WriteLine(
                    $"Taking the manager's current {ImageName.WithoutDigest(pinned)} (`service restart` keeps the image)");
            }
        }
    }

    /// <summary>Whether a service runs what a registry once had under this tag.</summary>
    public static bool RunsDigestOf(ServiceSpec? running, string image) =>
        running?.TaskTemplate?.ContainerSpec is { Image: { } current } container && current.Contains('@', StringComparison.Ordinal)
        && ImageName.WithoutDigest(current) == ImageName.Familiar(image) && LocalImage.Of(current, container.Labels) is null;

    /// <summary>The error for a failed lookup. Going on would report success for an image that may not be the requested one.</summary>
    public static CliException LookupError(Invocation invocation, string image, EngineException failure, string otherWay)
    {
        var isDenied = failure.Status is 401 or 403 || failure.Message.Contains("access denied", StringComparison.Ordinal);
        var remedy = isDenied ? $"Check the name and run `{invocation.Context.ProgramName} login {ImageParts.Split(image).Domain}`"
            : "Check the name and try again when the registry answers";
        return new($"the registry did not say what {image} is now: {failure.Message}\nNothing was changed. {remedy}, or {otherWay}.");
    }

    private static LocalImagePins LocalPins(Invocation invocation) => new(invocation) { Unchecked = "--no-resolve-image" };
}
