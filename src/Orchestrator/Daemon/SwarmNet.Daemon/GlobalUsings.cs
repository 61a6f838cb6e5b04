global using SwarmNet.Features;

// The message and the framework's Task share a name.
global using Task = System.Threading.Tasks.Task;
