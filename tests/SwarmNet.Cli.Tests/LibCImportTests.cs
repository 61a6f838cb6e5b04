using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using Tmds.Linux;

namespace SwarmNet.Cli.Tests;

/// <summary>After an import that does not record errno, a caller reads the error of an earlier call.</summary>
public sealed class LibCImportTests
{
    /// <summary>These cannot fail, or report a failure in another way than by errno.</summary>
    private static readonly string[] s_withoutErrno =
    [
        "_exit", "alarm", "cfgetispeed", "cfgetospeed", "getegid", "geteuid", "getgid", "getpagesize", "getpgrp", "getpid", "getppid",
        "getuid", "sleep", "dlclose", "dlerror", "dlopen", "dlsym", "getlogin_r", "pthread_kill", "pthread_sigmask", "sigwait", "ttyname_r",
    ];

    [Test]
    public void The_program_calls_no_import_of_Tmds_LibC_that_loses_errno()
    {
        var banned = typeof(LibC).GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Where(method => method.GetCustomAttribute<DllImportAttribute>() is { SetLastError: false })
            .Select(method => method.Name).Except(s_withoutErrno).ToHashSet();
        var calls = Directory.GetFiles(AppContext.BaseDirectory, "SwarmNet.*.dll")
            .Append(Path.Combine(AppContext.BaseDirectory, "swarm.dll"))
            .Where(file => !file.EndsWith(".Tests.dll", StringComparison.Ordinal))
            .SelectMany(CallsIn, (file, call) => (Assembly: Path.GetFileName(file), Name: call)).ToList();

        Assert.That(banned, Does.Contain("poll"));
        Assert.That(calls.Select(call => call.Name), Does.Contain("read"));
        Assert.That(calls.Where(call => banned.Contains(call.Name)), Is.Empty, "declare an import with SetLastError in LibCExtras");
    }

    private static List<string> CallsIn(string file)
    {
        using var assembly = new PEReader(File.OpenRead(file));
        var reader = assembly.GetMetadataReader();
        return
        [
            .. reader.MemberReferences.Select(reader.GetMemberReference)
                .Where(member => member.Parent.Kind == HandleKind.TypeReference
                    && reader.GetString(reader.GetTypeReference((TypeReferenceHandle)member.Parent).Name) == nameof(LibC))
                .Select(member => reader.GetString(member.Name)),
        ];
    }
}
