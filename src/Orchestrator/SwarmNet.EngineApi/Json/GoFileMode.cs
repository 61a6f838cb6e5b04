namespace SwarmNet.EngineApi.Json;

/// <summary>Go's <c>io/fs.FileMode</c>, which has other bits than stat(2) above the permissions.</summary>
internal static class GoFileMode
{
    private const uint Device = 1u << 26;

    /// <summary>Of stat(2)'s <c>st_mode</c>.</summary>
    public static uint Of(int mode) => (uint)(mode & 0x1FF)
        | (mode & 0xF000) switch
        {
            0x4000 => 1u << 31, // folder
            0xA000 => 1u << 27, // symbolic link
            0x6000 => Device,
            0x2000 => Device | (1u << 21), // character device
            0x1000 => 1u << 25, // pipe
            0xC000 => 1u << 24, // socket
            _ => 0u,
        }
        | ((mode & 0x800) != 0 ? 1u << 23 : 0) // setuid
        | ((mode & 0x400) != 0 ? 1u << 22 : 0) // setgid
        | ((mode & 0x200) != 0 ? 1u << 20 : 0); // sticky
}
