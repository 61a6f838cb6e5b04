namespace SwarmNet.Protocol.Tests;

/// <summary>Options that managers and nodes read by the same code.</summary>
public class OptionTests
{
    [TestCase("max-size", "10m", 10L << 20, null)]
    [TestCase("max-size", "1.5k", 1536L, null)]
    [TestCase("max-size", "-1", long.MaxValue, null)]
    [TestCase("max-file", "4", null, 4)]
    [TestCase("mode", "non-blocking", null, null)]
    [TestCase("max-buffer-size", "4m", null, null)]
    [TestCase("compress", "false", null, null)]
    public void Log_options_that_are_kept_to(string name, string value, long? bytes, int? files) =>
        Assert.That(Log("", name, value) is var read ? (read.FileBytes, read.Files) : default, Is.EqualTo((bytes, files)));

    [TestCase("json-file", "compress", "gzip", "compress is true or false")]
    [TestCase("json-file", "max-size", "big", "invalid size: 'big'")]
    [TestCase("json-file", "max-file", "0", "max-file cannot be less than 1")]
    [TestCase("json-file", "gelf-address", "udp://a:1", "unknown log opt 'gelf-address' for json-file log driver")]
    [TestCase("json-file", "tag", "{{.Nam}}", "log option tag: template: log-tag:1:2: executing \"log-tag\" at <.Nam>: can't evaluate field Nam")]
    [TestCase("json-file", "labels-regex", "(", "labels-regex: Invalid pattern")]
    [TestCase("none", "max-size", "1m", "unknown log opt 'max-size' for none log driver")]
    [TestCase("syslog", "max-size", "1m", "unknown log opt 'max-size' for syslog log driver")]
    [TestCase("syslog", "syslog-address", "http://a", "syslog-address is udp://HOST:PORT, tcp://HOST:PORT, tcp+tls://HOST:PORT, unix:///PATH, unixgram:///PATH, not 'http://a'")]
    [TestCase("syslog", "syslog-facility", "kitchen", "invalid syslog facility 'kitchen'")]
    [TestCase("syslog", "syslog-tls-key", "/a", "syslog-tls-cert and syslog-tls-key go together")]
    [TestCase("gelf", "tag", "a", "gelf-address is a required parameter")]
    [TestCase("fluentd", "fluentd-async", "perhaps", "fluentd-async is true or false, not 'perhaps'")]
    [TestCase("splunk", "splunk-url", "a", "logger: no log driver named 'splunk' is registered")]
    public void Log_options_that_would_be_ignored_are_refused(string driver, string name, string value, string error) =>
        Assert.That(() => Log(driver, name, value), Throws.TypeOf<FormatException>().With.Message.StartsWith(error));

    [TestCase("json-file", "max-file", "2", false)]
    [TestCase("json-file", "compress", "true", true)]
    [TestCase("local", "max-file", "2", true)]
    [TestCase("local", "compress", "false", false)]
    [TestCase("syslog", "cache-compress", "true", true)]
    public void Full_log_files_are_compressed(string driver, string name, string value, bool are) => Assert.That(Log(driver, name, value).CompressesFiles, Is.EqualTo(are));

    [Test]
    public void Receivers_of_output_have_their_usual_ports_and_files_have_other_names_for_their_bounds()
    {
        Assert.That(Log("syslog", "syslog-address", "tcp://10.0.0.1").Address, Is.EqualTo(new Uri("tcp://10.0.0.1:514")));
        Assert.That(Log("syslog", "syslog-facility", "local3").Facility, Is.EqualTo(19));
        Assert.That(Log("gelf", "gelf-address", "udp://[fd00::1]").Address, Is.EqualTo(new Uri("udp://[fd00::1]:12201")));
        Assert.That(Log("fluentd", "fluentd-address", "collector").Address, Is.EqualTo(new Uri("tcp://collector:24224")));
        Assert.That(Log("journald", "cache-max-size", "1m").FileBytes, Is.EqualTo(1 << 20));
        Assert.That(Log("journald", "cache-disabled", "true").IsReadable, Is.False);
    }

    [Test]
    public void Lines_carry_the_labels_and_variables_that_are_named()
    {
        var labels = new Dictionary<string, string> { ["team"] = "shop", ["tier"] = "web", ["other"] = "x" };
        string[] environment = ["REGION=eu=1", "SECRET=y"];
        Assert.That(
            LogDriverOptions.Parse(new Driver { Options = { ["labels"] = "team,absent", ["labels-regex"] = "^ti", ["env"] = "REGION" } }).Attributes(labels, environment),
            Is.EqualTo(new Dictionary<string, string> { ["team"] = "shop", ["tier"] = "web", ["REGION"] = "eu=1" }));
    }

    [Test]
    public void Tmpfs_options_have_the_form_that_stock_engines_read()
    {
        const string wire = """[["exec"],["uid","5"]]""";
        Assert.That(TmpfsMountOptions.Write([["exec"], ["uid", "5"]]), Is.EqualTo(wire));
        Assert.That(TmpfsMountOptions.Parse(wire), Is.EqualTo(new[] { "exec", "uid=5" }));
        Assert.That((TmpfsMountOptions.Write([]), TmpfsMountOptions.Parse(""), TmpfsMountOptions.Parse("null")), Is.EqualTo(("", Array.Empty<string>(), Array.Empty<string>())));
    }

    [TestCase("""[["lowerdir","/"]]""")]
    [TestCase("""[["exec","1"]]""")]
    [TestCase("""[["uid","5,suid"]]""")]
    [TestCase("""[[]]""")]
    public void Others_are_refused(string wire) => Assert.That(() => TmpfsMountOptions.Parse(wire), Throws.TypeOf<FormatException>());

    [TestCase("""[5]""")]
    [TestCase("""[null]""")]
    [TestCase("""[[5]]""")]
    [TestCase("""[["a""")]
    [TestCase("""noexec""")]
    public void What_is_no_list_of_lists_is_none(string wire) => Assert.That(TmpfsMountOptions.Read(wire), Is.Empty);

    [TestCase("none", "/srv", "bind", "none", "", "")]
    [TestCase("nfs", ":/export", "addr=nas,rw,nfsvers=4", "nfs", "nas", "rw,nfsvers=4")]
    [TestCase("nfs4", "nas:/export", "", "nfs4", "nas", "")]
    [TestCase("nfs", "[fd00::1]:/export", "rw", "nfs", "fd00::1", "rw")]
    [TestCase("cifs", "//nas/share", "username=a", "cifs", "nas", "username=a")]
    [TestCase("cifs", "//nas/share", "username=a,addr=10.0.0.5", "cifs", "10.0.0.5", "username=a")]
    [TestCase("ext4", "/dev/sda", "noatime", "ext4", "", "noatime")]
    [TestCase("ext4", "/srv", "bind", "none", "", "")]
    [TestCase("tmpfs", "tmpfs", "size=1m", "tmpfs", "", "size=1m")]
    public void Folders_that_can_be_volumes(string type, string device, string o, string fileSystem, string server, string options) =>
        Assert.That(LocalVolumeOptions.Parse(Volume(type, device, o)), Is.EqualTo(new LocalVolumeOptions(fileSystem, device, server, options)));

    [TestCase("nfs", ":/export", "rw", "a volume of the type nfs needs its server: o=addr=SERVER")]
    [TestCase("nfs", "", "addr=nas", "the volume driver local takes a folder of the node")]
    [TestCase("none", "/srv", "ro", "the volume driver local takes a folder of the node")]
    [TestCase("ext4", "sda", "", "the volume driver local takes a folder of the node")]
    [TestCase("tmpfs", "", "size=1m", "the volume driver local takes a folder of the node")]
    [TestCase("nfs", ":/a\n:/b", "addr=nas", "the volume driver local has the options type, device, o and size, each a line: device is none")]
    public void What_cannot_be_a_volume_is_refused(string type, string device, string o, string error) =>
        Assert.That(() => LocalVolumeOptions.Parse(Volume(type, device, o)), Throws.TypeOf<FormatException>().With.Message.StartsWith(error));

    [TestCase("foobar", "invalid option: \"foobar\"")]
    [TestCase("type", "missing required option: \"device\"")]
    [TestCase("device", "missing required option: \"type\"")]
    public void A_wrong_volume_option_is_also_named_in_the_words_of_Docker(string option, string words) => Assert.That(
        () => LocalVolumeOptions.Parse(new Dictionary<string, string> { [option] = "tmpfs" }),
        Throws.TypeOf<FormatException>().With.Message.Contains(words));

    [Test]
    public void A_size_is_for_a_folder_of_the_volumes_own()
    {
        Assert.That(LocalVolumeOptions.Parse(new Dictionary<string, string> { ["size"] = "64k" }), Is.EqualTo(new LocalVolumeOptions("", "") { SizeBytes = 64 << 10 }));
        Assert.That(() => LocalVolumeOptions.Parse(new Dictionary<string, string> { ["size"] = "63k" }), Throws.TypeOf<FormatException>().With.Message.Contains("at least 64k"));
        Assert.That(
            () => LocalVolumeOptions.Parse(new Dictionary<string, string>(Volume("tmpfs", "tmpfs", "")) { ["size"] = "1m" }), Throws.TypeOf<FormatException>().With.Message.Contains("o=size=SIZE"));
    }

    [TestCase("nofile=1024:2048", "nofile", 1024, 2048)]
    [TestCase("nproc=5", "nproc", 5, 5)]
    [TestCase("core=0:-1", "core", 0, -1)]
    [TestCase("memlock=-1", "memlock", -1, -1)]
    public void Limits_of_processes(string text, string name, long soft, long hard) =>
        Assert.That(UlimitOption.Parse(text), Is.EqualTo(new ContainerSpec.Types.Ulimit { Name = name, Soft = soft, Hard = hard }));

    [TestCase("nofile", "invalid ulimit argument: nofile")]
    [TestCase("files=1", "invalid ulimit type: files")]
    [TestCase("nofile=1:2:3", "too many limit value arguments - 1:2:3")]
    [TestCase("nofile=2:1", "ulimit soft limit must be less than or equal to hard limit: 2 > 1")]
    [TestCase("nofile=-1:1", "ulimit soft limit must be less than or equal to hard limit: unlimited > 1")]
    [TestCase("nofile=", "invalid ulimit value: \"\"")]
    [TestCase("nofile=1k", "invalid ulimit value: \"1k\"")]
    [TestCase("nofile=-2", "invalid ulimit value: \"-2\"")]
    [TestCase("nofile=1:99999999999999999999", "invalid ulimit value: \"99999999999999999999\"")]
    public void What_is_no_limit_is_refused(string text, string error) =>
        Assert.That(() => UlimitOption.Parse(text), Throws.TypeOf<FormatException>().With.Message.StartsWith(error));

    private static LogDriverOptions Log(string driver, string name, string value) => LogDriverOptions.Parse(new Driver { Name = driver, Options = { [name] = value } });

    private static Dictionary<string, string> Volume(string type, string device, string o) => new() { ["type"] = type, ["device"] = device, ["o"] = o };
}
