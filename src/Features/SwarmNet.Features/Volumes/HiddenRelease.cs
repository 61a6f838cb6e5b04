using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>A volume that has data beside the program of an earlier image. Only the service's author knows which matters. Pure.</summary>
internal static class HiddenRelease
{
    /// <summary>Whether an image is another one than that whose files the volume has.</summary>
    /// <param name="volume">The volume.</param>
    /// <param name="image">As a specification names it.</param>
    /// <param name="imageId">Only nodes know it.</param>
    public static bool IsOther(SlotVolume volume, string image, string? imageId = null)
    {
        if (ImageParts.Split(image).Digest is { } digest
            && (digest == volume.CopiedImageId || digest == ImageParts.Split(volume.CopiedImage).Digest))
        {
            return false;
        }

        return imageId is null ? image != volume.CopiedImage : imageId != volume.CopiedImageId;
    }

    /// <summary>Names both ways. Both stay in the specification, so the service needs one only once.</summary>
    public static string Refusal(string service, SlotVolume volume) =>
        $"the volume at {Wording.Plain(volume.Path)} of {service} has data beside files that were copied from the earlier image, "
        + "and these would hide the new image's. Repeat the change with one of two additions. "
        + "To keep the volume as it is, with the earlier program in it, declare it with "
        + $"--mount-add type=volume,target={Wording.Plain(volume.Path)} (in a Compose file, list the path under volumes). "
        + $"To give each task a new volume, as Docker does, pass --label-add {KnownLabels.VolumePolicy}=anywhere "
        + "(in a Compose file, put it under deploy.labels)";
}
