using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace SwarmNet.Ca;

/// <summary>
/// Makes the swarm's TLS clients offer P-256 first, which is also the curve of the swarm's keys. A host's configuration may put P-384
/// first, which triples the cost of a handshake. Servers keep their host's list, so one that forbids P-256 gets another curve.
/// </summary>
/// <remarks>
/// .NET has no setting for this, so two of OpenSSL's public callbacks are used. OpenSSL 3.5 and later are left alone, because their first
/// choice is post-quantum. Wherever a callback does not run, the host's order applies.
/// </remarks>
internal static unsafe class KeyExchange
{
    private const int ContextClass = 1; // CRYPTO_EX_INDEX_SSL_CTX
    private const int HandshakeStart = 0x10; // SSL_CB_HANDSHAKE_START
    private const int SetGroupsList = 92; // SSL_CTRL_SET_GROUPS_LIST

    private static readonly nint s_library = Register();

    // Contexts that are made at any other time belong to other clients, such as a registry's.
    [ThreadStatic]
    private static bool s_isStarting;

    /// <summary>Starts the handshake. The options must not allow resumption: only then does this call make a context of its own.</summary>
    public static Task AuthenticateAsync(SslStream tls, SslClientAuthenticationOptions options, CancellationToken cancellationToken)
    {
        s_isStarting = s_library != 0;
        try
        {
            return tls.AuthenticateAsClientAsync(options, cancellationToken);
        }
        finally
        {
            s_isStarting = false;
        }
    }

    private static nint Register()
    {
        if (!OperatingSystem.IsLinux() || SafeEvpPKeyHandle.OpenSslVersion is < 0x3000_0000 or >= 0x3050_0000
            || !NativeLibrary.TryLoad("libssl.so.3", out var library))
        {
            return 0;
        }

        var register = (delegate* unmanaged<int, CLong, nint, void*, nint, nint, int>)
            NativeLibrary.GetExport(library, "CRYPTO_get_ex_new_index");
        delegate* unmanaged<nint, nint, nint, int, CLong, nint, void> created = &OnContextCreated;
        return register(ContextClass, default, library, created, 0, 0) < 0 ? 0 : library;
    }

    // OpenSSL applies the host's configuration after this callback, so the list is set when the handshake starts.
    [UnmanagedCallersOnly]
    private static void OnContextCreated(nint context, nint value, nint values, int index, CLong number, nint library)
    {
        if (s_isStarting)
        {
            var watch = (delegate* unmanaged<nint, delegate* unmanaged<nint, int, int, void>, void>)
                NativeLibrary.GetExport(library, "SSL_CTX_set_info_callback");
            watch(context, &OnStateChanged);
        }
    }

    [UnmanagedCallersOnly]
    private static void OnStateChanged(nint connection, int where, int result)
    {
        if (where != HandshakeStart)
        {
            return;
        }

        // FIPS mode has no X25519.
        _ = TryOffer(connection, "P-256:X25519:P-384:P-521:X448\0"u8) || TryOffer(connection, "P-256:P-384:P-521\0"u8);
    }

    private static bool TryOffer(nint connection, ReadOnlySpan<byte> groups)
    {
        var control = (delegate* unmanaged<nint, int, CLong, byte*, CLong>)NativeLibrary.GetExport(s_library, "SSL_ctrl");
        fixed (byte* list = groups)
        {
            if (control(connection, SetGroupsList, default, list).Value == 1)
            {
                return true;
            }
        }

        // An error that stayed in the thread's queue would fail the handshake.
        ((delegate* unmanaged<void>)NativeLibrary.GetExport(s_library, "ERR_clear_error"))();
        return false;
    }
}
