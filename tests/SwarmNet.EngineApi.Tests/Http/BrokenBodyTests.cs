using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Tests.Http;

/// <summary>A client, or a manager that forwards its request, goes away in the middle of the body.</summary>
[TestFixture]
internal sealed class BrokenBodyTests
{
    [TestCase(typeof(IOException))]
    [TestCase(typeof(ConnectionAbortedException))]
    public async Task It_is_the_clients_error_and_no_fault_of_the_daemon(Type failure)
    {
        var body = new Pipe();
        await body.Writer.CompleteAsync((Exception)Activator.CreateInstance(failure)!);
        var http = new DefaultHttpContext { Request = { Body = body.Reader.AsStream(), ContentType = "application/json" } };
        var request = new ApiRequest(http, ApiVersion.Max, new Dictionary<string, string>());
        await Assert.ThatAsync(
            () => request.ReadObjectAsync("body"), Throws.TypeOf<ApiException>().With.Property(nameof(ApiException.Status)).EqualTo(400));
    }
}
