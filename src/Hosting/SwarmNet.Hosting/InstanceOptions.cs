using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace SwarmNet.Hosting;

/// <summary>
/// Makes the options of each instance of a service for <see cref="IOptions{TOptions}"/> and its kin. They are made once, so that all of
/// these show what the running instance has.
/// </summary>
internal sealed class InstanceOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(
    IServiceProvider provider) : IOptionsFactory<TOptions>
    where TOptions : class
{
    private readonly ConcurrentDictionary<string, Lazy<TOptions>> _made = [];

    public TOptions Create(string name) => _made.GetOrAdd(name, _ => new(() => Make(name))).Value;

    private TOptions Make(string name)
    {
        Instance<TOptions> instance = provider.GetServices<Instance<TOptions>>().FirstOrDefault(other => other.Name == name)
            ?? throw new InvalidOperationException($"This host has no instance named \"{name}\" that takes {typeof(TOptions).Name}.");
        TOptions options = instance.Read(provider);

        // The steps of the framework's own factory, which cannot make options with required members.
        foreach (IConfigureOptions<TOptions> step in provider.GetServices<IConfigureOptions<TOptions>>())
        {
            if (step is IConfigureNamedOptions<TOptions> named)
            {
                named.Configure(name, options);
            }
            else if (name == Options.DefaultName)
            {
                step.Configure(options);
            }
        }

        foreach (IPostConfigureOptions<TOptions> step in provider.GetServices<IPostConfigureOptions<TOptions>>())
        {
            step.PostConfigure(name, options);
        }

        List<string> failures =
            [.. provider.GetServices<IValidateOptions<TOptions>>().SelectMany(rule => rule.Validate(name, options).Failures ?? [])];
        return failures.Count == 0 ? options : throw new OptionsValidationException(name, typeof(TOptions), failures);
    }
}
