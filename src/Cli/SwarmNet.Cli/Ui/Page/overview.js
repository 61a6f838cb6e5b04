// Why something is as it is, its facts, scaling, and its tasks.
import { actions } from './actions.js';
import { ask, poll } from './api.js';
import { h, note, show, showRows } from './dom.js';
import { paths } from './paths.js';
import { address, linkTo, matches, route } from './route.js';
import { mayChange, nodes, services, tasks } from './swarm.js';
import { followUsage } from './usage.js';
import { count, hasProcess, health, moment, nameOf, progress, sign, stateOf, troublesFirst, withCommands } from './words.js';

const tasksShown = 200;

const factsOf = {
  node: node => ({
    Role: node.Role,
    State: `${node.State}, ${node.Availability}`,
    Address: node.Addr,
    Floating: node.Floating?.join(', '),
    Resources: `${count(node.NanoCPUs / 1e9, 'CPU')}, ${(node.MemoryBytes / 2 ** 30).toFixed(1)} GiB`,
  }),
  service: service => ({
    Image: service.Image,
    Mode: service.isGone ? service.Mode : `${service.Mode}, ${progress(service)}`,
    Stack: service.Stack,
    Ports: service.Ports.join(', '),
    Volumes: service.VolumePolicy && `${service.Volumes.join(', ')} (policy ${service.VolumePolicy})`,
    Rules: service.Rules?.length > 0 && h('div', {}, service.Rules.map(rule => h('p', {}, rule))),
    Update: service.Update.replace('_', ' '),
  }),
  task: task => ({
    Service: linkTo(services.get(task.Service)),
    Node: linkTo(nodes.get(task.Node)),
    State: task.isGone || task.State === task.Desired ? stateOf(task) : `${stateOf(task)} (desired: ${task.Desired})`,
    Since: task.Since && moment(task.Since),
  }),
};

export function overview(body, first, signal) {
  const [why, facts, heading, list] = [h('div', { id: 'why', class: 'stack' }, note('', 'Asking why…')), h('dl', {}), h('h3', {}), h('div', {})];
  const scaling = first.Mode === 'replicated' && mayChange(first) ? scaleForm(first) : null;
  const [denial, unmeasured, tunnels, buttons] = [note('bad'), note('warn'), h('div', {}), actions()];
  let [current, own, usage] = [first, [], new Map()];
  body.append(denial, why, facts, scaling ?? '', buttons.element, heading, list, unmeasured, tunnels);
  poll(`api/why/${first.kind}/${first.ID}`, signal, answer => show(why, reasons(answer, first)), error => show(why, note('warn', error.message)));
  followUsage(() => (first.kind === 'task' ? [current] : own).filter(task => !task.isGone && hasProcess(task)).map(task => task.ID), signal, (measured, problem) => {
    usage = measured;
    show(unmeasured, problem && `Some tasks' use is unknown. ${problem}`);
    update(current);
  });
  return update;

  function update(item) {
    current = item;
    show(denial, item.denial && `Cut off: ${item.denial}. Traffic lists all denials.`);
    show(facts, Object.entries({ ...factsOf[item.kind](item), Uses: usage.get(item.ID), ID: item.ID }).map(([name, value]) => value && [h('dt', {}, name), h('dd', {}, value)]));
    if (scaling) showScale(scaling, item);
    buttons.update(item);
    if (item.WireGuard && !tunnels.firstChild) tunnels.append(paths(item.ID, signal));
    const all = [...tasks.values()].filter(task => task.Service === item.ID || task.Node === item.ID);
    own = (all.length > tasksShown ? all.filter(matches) : all).sort(troublesFirst).slice(0, tasksShown);
    show(heading, own.length < all.length ? `${own.length} of ${count(all.length, 'task')}: the filter finds the others` : all.length > 0 && count(all.length, 'task'));
    showRows(list, own.map(task => ({ key: task.ID, stamp: `${task.revision} ${route.view} ${usage.get(task.ID)}`, make: () => taskRow(task, item, usage.get(task.ID)) })));
  }
}

const taskRow = (task, owner, uses) => h('a', { class: 'row measured', href: address(task.ID) }, sign(health(task)), h('span', { class: 'name' }, nameOf(task)),
  h('span', { class: 'dim' }, stateOf(task), owner.kind === 'service' && nodes.has(task.Node) && ` on ${nameOf(nodes.get(task.Node))}`),
  uses && h('small', { class: 'dim' }, uses));

const reasons = (answer, item) => [
  note(answer.Healthy ? 'ok' : 'bad', answer.Summary),
  ...answer.Reasons.map(reason => h('div', { class: 'reason' },
    h('b', {}, reason.Subject),
    h('p', {}, reason.Text),
    reason.Lines?.length > 0 && h('pre', {}, reason.Lines.join('\n')),
    reason.LogOf && item.kind !== 'node' && h('a', { href: address(item.ID, 'logs') }, 'Read the logs'),
    reason.Cure && h('p', { class: 'dim' }, h('b', {}, 'What to do: '), withCommands(reason.Cure)))),
];

/** What was typed stays, until the swarm has another number. */
function showScale(form, service) {
  form.hidden = service.isGone === true;
  if (form.replicas.defaultValue === `${service.Desired}`) return;
  form.replicas.defaultValue = service.Desired;
  form.reset();
}

function scaleForm(service) {
  const outcome = h('div', { role: 'status' });
  const form = h('form', { class: 'inline', submit },
    h('label', {}, 'Replicas ', h('input', { name: 'replicas', type: 'number', min: 0, required: '' })), h('button', {}, 'Scale'), outcome);
  async function submit(event) {
    event.preventDefault();
    show(outcome, note('', 'Sending…'));
    show(outcome, await ask(`api/scale/${service.ID}`, { body: { Replicas: form.replicas.valueAsNumber } })
      .then(answer => note('ok', answer.Text.trim()), error => note('bad', error.message)));
  }
  return form;
}
