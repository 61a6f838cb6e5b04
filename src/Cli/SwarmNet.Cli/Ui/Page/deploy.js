// A pasted Compose file: first its plan, then that plan and no other.
import { ask } from './api.js';
import { byId, h, note } from './dom.js';

const [form, output] = [byId('compose'), byId('plan')];
const kinds = { '+': 'ok', '~': 'warn', '-': 'bad', '!': 'bad' };
let isDeploying = false;

const wanted = () => ({ Stack: form.stack.value.trim(), File: form.file.value, Variables: form.variables.value, Prune: form.prune.checked });

const kindOf = line => kinds[line.trimStart()[0]] ?? (/error: |would wait: /.test(line) ? 'bad' : line.includes('warning: ') && 'warn');

const report = text => h('pre', { class: 'card' }, text.trimEnd().split('\n').map(line => h('span', { class: kindOf(line) }, line, '\n')));
const flagHint = text => /(^|\s)--[a-z]/.test(text)
  ? note('', 'This page has no flags. To use one, deploy the same file with the command swarm stack deploy.') : '';

form.addEventListener('input', () => isDeploying || output.replaceChildren());
form.addEventListener('submit', async event => {
  event.preventDefault();
  if (isDeploying) return;

  // An edit takes this note away, and with it the place of an answer that comes too late.
  const [body, waiting] = [wanted(), note('', 'Planning…')];
  output.replaceChildren(waiting);
  try {
    const { Text, Plan } = await ask('api/plan', { body });
    waiting.replaceWith(report(Text), flagHint(Text),
      Plan ? h('button', { class: 'primary', click: () => deploy({ ...body, Plan }) }, 'Deploy this plan') : '');
  } catch (error) {
    waiting.replaceWith(note('bad', error.message), flagHint(error.message));
  }
  output.scrollIntoView({ block: 'nearest' });
});

async function deploy(body) {
  isDeploying = true;
  output.replaceChildren(note('', 'Deploying…'));
  try {
    const { Text } = await ask('api/deploy', { body });
    output.replaceChildren(report(Text), note('ok', [`The swarm has accepted ${body.Stack}. `, h('a', { href: '#map' }, 'Watch its tasks')]));
  } catch (error) {
    output.replaceChildren(note('bad', error.message), flagHint(error.message));
  }
  isDeploying = false;
}
