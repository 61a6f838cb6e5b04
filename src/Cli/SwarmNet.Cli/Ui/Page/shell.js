// The terminal's tab. A shell starts by a click, never by an address alone.
import { h, show } from './dom.js';
import { nodes, tasks } from './swarm.js';
import { hasProcess, nameOf, troublesFirst } from './words.js';

export function terminal(body, item) {
  const choice = h('select', { 'aria-label': 'Task' });
  const button = h('button', { class: 'primary', click: start }, 'Open shell');
  const screen = h('div', { class: 'screen', 'data-empty': 'Runs bash or sh in the task. Leaving this tab hangs up; Shift+Esc takes the keyboard out.' });
  body.append(h('div', { class: 'inline' }, choice, button), screen);

  function start() {
    const id = choice.value;
    screen.replaceChildren(h('iframe', { src: 'terminal.html', title: 'Terminal', load: event => event.target.contentWindow.connect(id, () => button.focus()) }));
  }

  return () => {
    const chosen = choice.value;
    const running = [...tasks.values()]
      .filter(task => hasProcess(task) && nodes.has(task.Node) && [task.ID, task.Service].includes(item.ID)).sort(troublesFirst);
    button.disabled = !running.length;
    show(choice, running.map(task => h('option', { value: task.ID }, `${nameOf(task)} on ${nameOf(nodes.get(task.Node))}`)), button.disabled && h('option', {}, 'No task runs'));
    if (running.some(task => task.ID === chosen)) choice.value = chosen;
  };
}
