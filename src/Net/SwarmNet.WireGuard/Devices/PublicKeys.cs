using System.Runtime.InteropServices;
using System.Security.Cryptography;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.WireGuard.Devices;

/// <summary>Derives public keys with OpenSSL, which .NET needs anyway. .NET has no X25519, and wireguard-go tells no public key.</summary>
internal static unsafe class PublicKeys
{
    private const int X25519 = 1034; // NID_X25519

    private static readonly Lazy<nint> _library = new(static () =>
        NativeLibrary.TryLoad("libcrypto.so.3", out nint library) || NativeLibrary.TryLoad("libcrypto.so.1.1", out library)
            || NativeLibrary.TryLoad("libcrypto.so", out library)
            ? library
            : throw new PeerMeshException("WireGuard keys need OpenSSL's libcrypto, which was not found: install the package libssl3."));

    public static WireGuardKey Of(WireGuardSecret secret)
    {
        var create = (delegate* unmanaged<int, nint, byte*, nuint, nint>)Export("EVP_PKEY_new_raw_private_key");
        var getPublic = (delegate* unmanaged<nint, byte*, nuint*, int>)Export("EVP_PKEY_get_raw_public_key");
        var free = (delegate* unmanaged<nint, void>)Export("EVP_PKEY_free");
        byte[] bytes = Convert.FromBase64String(secret.ToBase64());
        nuint length = WireGuardKey.Length;
        fixed (byte* buffer = bytes)
        {
            nint key = create(X25519, 0, buffer, length);
            CryptographicOperations.ZeroMemory(bytes);
            bool isDerived = key != 0 && getPublic(key, buffer, &length) == 1;
            free(key);
            return isDerived
                ? new WireGuardKey(bytes)
                : throw new PeerMeshException("OpenSSL refuses X25519, which WireGuard needs. It does so in FIPS mode.");
        }
    }

    private static nint Export(string name) => NativeLibrary.GetExport(_library.Value, name);
}
