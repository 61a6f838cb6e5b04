global using SwarmNet.EngineApi;

// The message and the framework's Task share a name.
global using Task = System.Threading.Tasks.Task;
