using static SwarmNet.Bpf.BpfHelper;

namespace SwarmNet.Bpf.Programs;

/// <summary>What the compiler knows about the kernel's helpers.</summary>
internal static class HelperTraits
{
    /// <summary>Whether leaving a call out changes more than its result. Nothing is known about a number that was cast.</summary>
    public static bool HasEffect(BpfHelper helper) => Enum.IsDefined(helper) && helper is not (
        MapLookupElem or KtimeGetNs or KtimeGetCoarseNs or GetPrandomU32 or GetSmpProcessorId or GetCurrentPidTgid or GetCurrentUidGid
        or GetHashRecalc or GetSocketCookie or GetNetnsCookie or SkStorageGet or Redirect or RedirectPeer);

    /// <summary>The <see cref="Value.SignedBits"/> of the result.</summary>
    public static int SignedBits(BpfHelper helper) => helper switch
    {
        // Older kernels do not extend the sign of these results.
        MapUpdateElem or MapDeleteElem => 32,
        GetCurrentUidGid or MapLookupElem or SkStorageGet => 0,
        _ => 64,
    };
}
