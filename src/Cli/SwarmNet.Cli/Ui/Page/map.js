// A card for each node with a mark for each task; what is in trouble comes first.
import { byId, h, show, showRows } from './dom.js';
import { address, matches, route } from './route.js';
import { nodes, placeOf, services, tasks, troubled } from './swarm.js';
import { count, health, nameOf, number, sign, stateOf, troublesFirst } from './words.js';

/** Up to so many tasks there is room for their names. */
const namedTasks = 150;
const marksPerNode = 400;
const nowhere = { ID: '', Name: 'No node yet' };

const isChosen = task => task.Service === route.id || task.ID === route.id;

function tasksOn(node) {
  const all = [...placeOf(node.ID).tasks.values()].filter(task => task.State !== 'complete');
  return matches(node) ? all : all.filter(matches);
}

export function drawMap() {
  const hasNames = tasks.size <= namedTasks;
  const affected = new Set([...troubled.values()].map(item => item.Node));
  const rank = node => node.Trouble ? 0 : affected.has(node.ID) ? 1 : node === nowhere ? 4 : node.Role === 'worker' ? 3 : 2;
  byId('nodes').classList.toggle('named', hasNames);
  byId('nodes').classList.toggle('choosing', services.has(route.id) || tasks.has(route.id));
  showRows(byId('nodes'), [nowhere, ...nodes.values()]
    .filter(node => (node !== nowhere && matches(node)) || tasksOn(node).length)
    .sort((a, b) => rank(a) - rank(b) || troublesFirst(a, b))
    .map(node => ({
      key: node.ID,
      stamp: `${node.revision} ${placeOf(node.ID).revision} ${hasNames} ${route.id} ${route.filter}`,
      make: old => card(node, hasNames, old),
    })));
}

function card(node, hasNames, element = h('article', {}, h('div', {}), h('div', { class: 'marks' }))) {
  const own = tasksOn(node).sort(troublesFirst);
  if (own.length > marksPerNode) own.sort((a, b) => isChosen(b) - isChosen(a));
  const tags = [node.Role, node.State, node.Availability, ...node.Floating ?? []].filter(word => word && !['worker', 'ready', 'active'].includes(word));
  const name = h('b', { class: 'name' }, nameOf(node));
  const size = h('span', { class: 'dim', title: count(own.length, 'task') }, number(own.length));
  const [head, marks] = element.children;
  element.className = `card node ${node === nowhere ? 'nowhere' : health(node)}${node.ID && node.ID === route.id ? ' chosen' : ''}`;
  show(head, node === nowhere ? h('p', { class: 'row' }, name, size)
    : h('a', { class: 'row', href: address(node.ID), title: node.Trouble || node.Name }, sign(health(node)), name, tags.map(tag => h('span', { class: 'tag' }, tag)), size));
  const rows = own.slice(0, marksPerNode).map(task => ({ key: task.ID, stamp: `${task.revision} ${hasNames} ${isChosen(task)}`, make: () => mark(task, hasNames) }));
  if (own.length > marksPerNode) rows.push({ key: 'more', stamp: own.length, make: () => h('span', {}, `+${number(own.length - marksPerNode)}`) });
  showRows(marks, rows);
  return element;
}

// Thousands of tab stops would help nobody: by keyboard, tasks are reached through their node or service.
const mark = (task, hasName) => h('a', {
  class: `task ${health(task)}${isChosen(task) ? ' chosen' : ''}`,
  href: address(task.ID),
  title: `${nameOf(task)}: ${task.Trouble || stateOf(task)}`,
  tabindex: !hasName && -1,
}, hasName && nameOf(task));
