// The list of services, the totals, and what needs attention.
import { byId, h, show, showRows } from './dom.js';
import { address, matches, route } from './route.js';
import { nodes, services, troubled } from './swarm.js';
import { compare, health, nameOf, number, progress, runsToCompletion, sign, troublesFirst } from './words.js';

const troublesShown = 5;

export function drawServices() {
  const sorted = [...services.values()].filter(matches).sort((a, b) => !a.Trouble - !b.Trouble || compare(a.Stack, b.Stack) || troublesFirst(a, b));
  const groups = Map.groupBy(sorted, service => service.Trouble ? 'Services in trouble' : service.Stack ? `Stack ${service.Stack}` : 'Services');
  showRows(byId('services'), [...(groups.size ? groups : [['No services', []]])].flatMap(([title, members]) => [
    { key: title, make: () => h('h2', {}, title) },
    ...members.map(service => ({ key: service.ID, stamp: `${service.revision} ${route.view} ${route.id === service.ID}`, make: () => serviceRow(service) })),
  ]));
}

const serviceRow = service => h('a', { class: 'row', href: address(service.ID), title: service.Trouble || service.Name, 'aria-current': route.id === service.ID && 'true' },
  sign(health(service)), h('span', { class: 'name' }, service.Name), h('span', { class: 'dim' }, progress(service)));

export function drawSummary() {
  const lasting = [...services.values()].filter(service => !runsToCompletion(service));
  const sum = field => lasting.reduce((total, service) => total + service[field], 0);
  show(byId('totals'),
    total([...nodes.values()].filter(node => node.State === 'ready').length, nodes.size, 'nodes ready'),
    total([...services.values()].filter(service => !service.Trouble).length, services.size, 'services fine'),
    total(sum('Running'), sum('Desired'), 'tasks running'));

  // A task is not listed beside its node or service: one cause, one line.
  const causes = [...troubled.values()].filter(item => !troubled.has(item.Service) && !troubled.has(item.Node) && matches(item))
    .sort((a, b) => compare(a.kind, b.kind) || troublesFirst(a, b));
  show(byId('troubles'),
    causes.slice(0, troublesShown).map(item => h('a', { class: 'row', href: address(item.ID) },
      sign('bad'), h('b', {}, nameOf(item)), h('span', { class: 'name' }, item.Trouble), h('u', {}, 'Why?'))),
    causes.length > troublesShown && h('p', { class: 'row' }, `and ${number(causes.length - troublesShown)} more: filter by "trouble" to see only those`));
}

const total = (have, wanted, what) => h('p', { class: 'card' }, h('b', {}, number(have)), ` / ${number(wanted)} `, h('span', {}, what));
