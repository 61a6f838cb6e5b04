using System.Text;
using System.Text.Json;
using SwarmNet.Features.Builds;

namespace SwarmNet.Features.Tests.Builds;

public sealed class StepFailureTests
{
    [TestCase("output\n", 127, "The command 'sh -c make' returned a non-zero code: 127", 127)]
    [TestCase("halfcontainer exited on killed\n", 1, "The command 'sh -c make' returned a non-zero code: 137", 137)]
    [TestCase("container exited on segmentation fault\n", 1, "The command 'sh -c make' returned a non-zero code: 139", 139)]
    [TestCase("container exited on killed\n", 2, "The command 'sh -c make' returned a non-zero code: 2", 2)]
    [TestCase("container exited on hangup\n", 1, "the command was ended by a signal: hangup", null)]
    [TestCase("error running container: from /crun creating container for [sh]: no sh\n", 1, "the command could not be run: no sh", null)]
    public void The_output_tells_how_a_command_has_ended(string line, int status, string cause, int? exitCode)
    {
        var failure = new StepFailure(["sh", "-c", "make"]);

        failure.Observe(line);

        Assert.That(failure.Explain($"while running runtime: exit status {status}"), Is.EqualTo((cause, exitCode)));
    }

    [Test]
    public void Another_error_stays_as_it_is() =>
        Assert.That(new StepFailure(["true"]).Explain("unknown user"), Is.EqualTo(("unknown user", (int?)null)));

    [TestCase(3, """{"errorDetail":{"code":3,"message":"failed"},"error":"failed"}""")]
    [TestCase(null, """{"errorDetail":{"message":"failed"},"error":"failed"}""")]
    public void The_last_message_has_the_exit_code_where_Docker_has_it(int? exitCode, string expected)
    {
        using var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            EngineApi.Runtime.ImageJson.WriteError(json, "failed", exitCode);
            json.WriteEndObject();
        }

        Assert.That(Encoding.UTF8.GetString(body.ToArray()), Is.EqualTo(expected));
    }
}
