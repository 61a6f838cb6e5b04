// The swarm as the live stream has told it. Each object gets its `kind`, and as its `revision` the number of the event that brought it.

export const nodes = new Map();
export const services = new Map();
export const tasks = new Map();
export const troubled = new Map();
export const caller = { Name: '', Role: 'read-only', Stacks: [] };

/** By node, with '' for none: { tasks, revision }. An event costs what it changes, not what there is. */
const places = new Map();
let revision = 0;
let observed = new Map();

export const find = id => nodes.get(id) ?? services.get(id) ?? tasks.get(id);

export const placeOf = nodeId => places.get(nodeId) ?? { tasks: new Map(), revision: 0 };

export const mayOperate = () => ['operate', 'admin'].includes(caller.Role);

export const mayChange = service => mayOperate() || (caller.Role === 'deploy' && caller.Stacks.includes(service.Stack));

export function apply(event) {
  revision++;
  if (event.Reset) [nodes, services, tasks, troubled, places].forEach(map => map.clear());
  event.Removed?.forEach(remove);
  event.Nodes?.forEach(node => put(nodes, 'node', node));
  event.Services?.forEach(service => put(services, 'service', service));
  for (const task of event.Tasks ?? []) {
    remove(task.ID);
    put(tasks, 'task', task);
    changedPlace(task.Node).set(task.ID, task);
  }
}

/**
 * Takes the troubles of services that the page has found itself, and returns whether they have changed.
 * @param {Map<string, string>} found
 */
export function observe(found) {
  const changed = [...observed.keys(), ...found.keys()].filter(id => observed.get(id) !== found.get(id) && services.has(id));
  observed = found;
  revision += Math.sign(changed.length);
  changed.forEach(id => put(services, 'service', services.get(id)));
  return changed.length > 0;
}

function put(map, kind, item) {
  const told = item.told ?? item.Trouble;
  const denial = observed.get(item.ID);
  map.set(item.ID, Object.assign(item, { kind, revision, told, denial, Trouble: told || denial || '' }));
  if (item.Trouble) troubled.set(item.ID, item);
  else troubled.delete(item.ID);
}

function remove(id) {
  if (tasks.has(id)) changedPlace(tasks.get(id).Node).delete(id);
  [nodes, services, tasks, troubled].forEach(map => map.delete(id));
}

function changedPlace(nodeId) {
  const place = Object.assign(placeOf(nodeId), { revision });
  places.set(nodeId, place);
  return place.tasks;
}
