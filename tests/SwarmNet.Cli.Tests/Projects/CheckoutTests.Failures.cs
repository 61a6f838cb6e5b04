using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>Gits that fail, are misled or answer in part. The tests change this process's environment.</summary>
public sealed partial class CheckoutTests
{
    private static readonly Dictionary<string, string> s_layouts = new()
    {
        ["a folder's rules"] = "echo .env >app/sub/.gitignore",
        ["the repository's own rules"] = "echo .env >>.git/info/exclude",
        ["configured rules"] = "echo .env >../rules; git config core.excludesFile $PWD/../rules",
        ["a nested repository"] = "cd app/sub; echo .env >.gitignore; commit",
        ["a nested repository's own rules"] = "cd app/sub; commit; echo .env >>.git/info/exclude",
        ["a damaged nested repository"] = "cd app/sub; commit; echo .env >>.git/info/exclude; : >.git/HEAD",
        ["a submodule"] = "mv app/sub ../sub; (cd ../sub; echo .env >.gitignore; commit); git submodule -q add ../sub app/sub; commit",
    };

    private static readonly Dictionary<string, string> s_gits = new()
    {
        ["works"] = "real \"$@\"",
        ["always fails"] = "echo fatal: broken >&2; exit 128",
        ["cannot read the index"] = "case $* in *--stage*) exit 128 ;; esac; real \"$@\"",
        ["cannot apply rules"] = "case $* in *ignore*) kill -9 $$ ;; esac; real \"$@\"",
        ["is cut off"] = "real \"$@\" | head -c 3",
        ["skips what it cannot read"] = "echo \"warning: unable to access '.gitignore': Input/output error\" >&2",
        ["ends a folder early"] = "case $* in *--others*) exit ;; esac; real \"$@\"",
        ["is older than 2.38"] = "case $* in *--git-dir*|*init*) real \"$@\" ;; *) echo add safe.directory >&2; exit 128 ;; esac",
    };

    private static string[] Layouts => [.. s_layouts.Keys];

    private static string[] Gits => [.. s_gits.Keys];

    [Test]
    [Category("Slow")]
    public void An_ignored_file_is_never_sent([ValueSource(nameof(Layouts))] string layout, [ValueSource(nameof(Gits))] string git)
    {
        Shell($"cd one; mkdir app/sub; echo 1 >app/sub/code; {s_layouts[layout]}");
        Up("one");
        Shell("echo development >one/app/sub/.env");
        try
        {
            WithGit(s_gits[git], () => Assert.That(Up("one").Withheld, Has.One.StartsWith("./app/sub/.env")));
        }
        catch (CliException refusal) when (git is not ("works" or "cannot read the index" or "is older than 2.38"))
        {
            Assert.That(refusal.Message, Does.StartWith("git cannot tell"));
        }

        Assert.That(Seen(), Does.Contain("sub/code").And.Not.Contain("sub/.env"));
    }

    [Test]
    public void A_tracked_file_that_a_damaged_index_withholds_comes_with_the_error()
    {
        Shell("cd one; echo '*.conf' >>.gitignore; echo 1 >app/x.conf; git add -f app/x.conf; commit");
        Up("one");
        Shell("cd one; echo 2 >app/x.conf; echo junk >.git/index");
        Assert.That(Up("one").GitFailure, Does.Contain("index"));
    }

    [Test]
    public void Only_a_git_that_answers_removes_a_file([ValueSource(nameof(Gits))] string git)
    {
        Up("one", ":ro");
        Shell("cd one; rm app/a; commit");
        var answers = git is "works" or "ends a folder early" or "is older than 2.38";
        WithGit(s_gits[git], () => Assert.That(Up("one", ":ro").GitFailure, answers ? Is.Null : Is.Not.Empty));
        Assert.That(Seen().Contains("a"), Is.EqualTo(!answers));
    }

    [TestCase("rm -rf one/.git; echo .env >one/app/lib/.gitignore")]
    [TestCase("echo .env >rules; git -C one config core.excludesFile $PWD/rules")]
    public void Without_git_any_rules_stop_a_deployment(string script)
    {
        Shell($"{script}; echo 1 >one/app/lib/.env");
        With("PATH", _top, () => Assert.That(() => Up("one"), Throws.TypeOf<CliException>().With.Message.StartsWith("git is needed")));
    }

    [TestCase("GIT_DIR", ".", "")]
    [TestCase("GIT_DIR", "TOP/module/.git", "")]
    [TestCase("GIT_INDEX_FILE", "TOP/none", "")]
    [TestCase("GIT_DIR", ".", "rm -rf two/.git")]
    [TestCase("GIT_DIR", "TOP/bare", "mv two/.git bare")]
    public void A_hook_removes_what_was_deleted_and_keeps_an_unfetched_submodule(string variable, string value, string script)
    {
        Shell("git clone -q one module; cd one; git submodule -q add ../module app/module; commit");
        Up("one", ":ro");
        Shell($"git clone -q one two; git -C two rm -q app/a; {script}");
        With(variable, value.Replace("TOP", _top), () => Assert.That(Up("two", ":ro").Removed, Is.EqualTo(["./app/a"])));
    }

    [Test]
    public void A_pointer_of_Git_LFS_is_named()
    {
        File.WriteAllText($"{_top}/one/app/a", $"version https://git-lfs.github.com/spec/v1\noid sha256:{new string('0', 64)}\nsize 9\n");
        Assert.That(Up("one", ":ro").Lines, Has.One.Match(@"^warning: .* LFS .*\n  \./app/a$"));
    }

    private static void With(string variable, string value, Action action)
    {
        var before = Environment.GetEnvironmentVariable(variable);
        Environment.SetEnvironmentVariable(variable, value);
        try
        {
            action();
        }
        finally
        {
            Environment.SetEnvironmentVariable(variable, before);
        }
    }

    private static void WithGit(string script, Action action)
    {
        // The checkouts are in /dev/shm, where many machines run no programs.
        var folder = Directory.CreateTempSubdirectory("swarmnet-git-");
        try
        {
            var path = Environment.GetEnvironmentVariable("PATH");
            File.WriteAllText($"{folder}/git", $"#!/bin/sh\nreal() {{ PATH='{path}' git \"$@\"; }}\n{script}\n");
            File.SetUnixFileMode($"{folder}/git", UnixFileMode.UserRead | UnixFileMode.UserExecute);
            With("PATH", $"{folder}:{path}", action);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
