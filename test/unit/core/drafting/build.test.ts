import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import guardSettings from '../../../../layers/default-config/guard.json' with { type: 'json' };
import { buildFromPage, buildFromProposal } from '../../../../src/core/drafting/build.ts';
import type { Instruction } from '../../../../src/core/drafting/llm.ts';
import { selectLeftOut } from '../../../../src/core/drafting/steps.ts';
import { convertMarkdown } from '../../../../src/core/knowledge/formats/pages/markdown.ts';
import { readPage } from '../../../../src/core/knowledge/formats/pages/page.ts';
import { renderShell } from '../../../../src/core/planning/runbooks/commands/shell.ts';
import { resolveParameters } from '../../../../src/core/planning/runbooks/parameters.ts';
import { requireValidRunbook } from '../../../../src/core/planning/runbooks/parse.ts';
import { createResolver } from '../../../../src/core/planning/runbooks/template.ts';
import { loadCommandGuard } from '../../../../src/core/policy/command-guard/guard.ts';

const guard = await loadCommandGuard(guardSettings);
const check = 'df -h /srv';
const fix = 'systemctl restart billing';
const other = 'systemctl restart postgresql';
const code = (command: string, language = 'sh') => `\n\`\`\`${language}\n${command}\n\`\`\`\n`;

function toChunks(text: string, path = 'page.md') {
  const {
    sections,
    kind: _kind,
    ...fields
  } = readPage(path, path.endsWith('html') ? { html: text } : convertMarkdown(text));
  return sections
    .filter((section) => section.text.trim() !== '')
    .map((section, position) => ({ ...section, id: `${position}`, document: { ...fields, id: path }, position }));
}
const labelNames = ['persistentvolumeclaim', 'instance', 'mount_point', 'path', 'job_name', 'app', 'queue'];
const alert = {
  namespace: 'shop',
  labels: { pod: 'cart-1', ...Object.fromEntries(labelNames.map((name) => [name, 'a'])) },
};
const draft = (text: string, path?: string) => buildFromPage(toChunks(text, path), guard, { alert });
const select = (text: string, ...numbers: number[]) =>
  requireValidRunbook(selectLeftOut(stringify({ name: 'a', title: 'A', ...draft(text) }), numbers, guard));

test.each([
  ['page.md', `## Fix\n1. Check the disk:${code(check)}2. Restart the worker:${code(fix)}`],
  ['page.md', `## Behebung\nPrüfe \`${check}\`, und starte dann \`${fix}\`.`],
  ['page.md', `> Never run \`${fix}\`.\n${code(`$ ${check}\n/dev/sda 99%`, 'console')}${code('replicas: 2', 'yaml')}`],
  ['page.html', `<h1>Stuck</h1><ol><li>Check:<pre>${check}</pre></li><li>Run <code>${fix}</code></li></ol>`],
])('only the read-only command of %s becomes a step: %j', (path, text) => {
  expect(draft(text, path)).toMatchObject({
    steps: [{ run: check }, { name: 'Continue with the page' }],
    leftOut: [{ text: fix, sources: [expect.stringContaining(path)] }],
  });
});

const listRuns = (text: string) =>
  draft(text)?.steps.flatMap(({ run, sql }) => (run ?? sql)?.replace(/\$\{\{ (?:params\.)?(\S+) \}\}/g, '«$1»') ?? []);

test.each([
  ['has no command', 'Restart the `worker`.'],
  ['only changes something', code(fix)],
  ['has only builtins and versions', code('$ cd /srv\n$ etcdctl version\n$ exit')],
  ['reads in a shell that it opened', code('$ kubectl debug node/$NODE\n$ chroot /host') + code('$ df -h\n$ exit')],
  ['reads through a tunnel', code('kubectl port-forward svc/api 80 &\ncurl localhost/health')],
  ['never ends', code('journalctl -f -u api\nping db\nkubectl get pods -w\nwatch df')],
  ['needs local files', code('jq .items pods.json\nkubectl get -f pod.yaml\nls -l')],
  ['has example values', code('curl http://10.1.2.3/\ndig example.com\nnslookup api SERVER')],
  ['needs a credential', code('curl -H "X-Key: $API_TOKEN" https://api.internal/')],
  ['has a name that cannot be bound', code("ls /srv/$(cat /etc/$APP)\ngrep '$APP' /var/log/app")],
  [
    'only mentions commands',
    'Use `kubectl logs` or `curl -L` if you see `host unreachable` or `file not found: /srv`.',
  ],
  ["needs a pod of another namespace than the alert's", code('kubectl -n kube-system logs <pod>')],
  ['names a workload that may be an example', code('kubectl get statefulset kafka-01')],
  ['is nested very deeply', code(`echo $((${'1+'.repeat(3900)}1))`)],
  ['only computes a variable', code('POD=$(kubectl get pods -A -o name)')],
])('a page that %s gives no draft', (_name, text) => expect(draft(text)).toBeUndefined());

test.each([
  ['kubectl -n $NAMESPACE logs "$POD_NAME"', 'kubectl -n «namespace» logs "«pod»"'],
  ['kubectl -n <my-namespace> get pvc [PVC_NAME]', 'kubectl -n «namespace» get pvc «persistentvolumeclaim»'],
  ['kubectl describe node {{ $labels.instance }}', 'kubectl describe node «instance»'],
  ['kubectl logs -l app=cart --tail 50', 'kubectl -n «namespace» logs -l app=cart --tail 50'],
  ['kubectl get widgets', 'kubectl -n «namespace» get widgets'],
  ['df -h MOUNT_POINT {path}', 'df -h «mount_point» «path»'],
  ['kubectl describe job $NAME', 'kubectl -n «namespace» describe job «job_name»'],
  ['kubectl logs -n shop cart-5d9c7b6f4d-x2x7q', 'kubectl logs -n shop «cart_pod»'],
  [
    'NS=shop\nAPP="<value of app label from alert>"\nkubectl get pods -n $NS -l app=$APP',
    'kubectl get pods -n shop -l app=«app»',
  ],
  ['kubens payments\nkubectl get pods', 'kubectl -n payments get pods'],
  ['oc project <namespace>\noc get pods', 'oc -n «namespace» get pods'],
  ['kubectl config set-context --current --namespace=db\nkubectl logs pg-0', 'kubectl -n db logs «pg_pod»'],
  ['kubectl get pods -n prod-us-east-1', 'kubectl get pods -n prod-us-east-1'],
  ["SELECT * FROM jobs WHERE queue = '<queue>'", 'SELECT * FROM jobs WHERE queue = «queue»'],
])('%j is drafted as %j', (command, expected) => expect(listRuns(code(command))).toEqual([expected]));

test('the names in a Go template or an awk program are not placeholders', () => {
  const command = "kubectl get nodes -o template='{{range .items}}{{end}}' | awk '{print $NF}'";
  expect(listRuns(code(command))).toEqual([command]);
});

test('an example does not take the place of the placeholder that a variable has', () => {
  const read = 'kubectl get deployment $NAME';
  const page = code(`NAME=<app>\n${read}`) + code(`NAME=legacy\n${read}`) + code('kubectl get service $NAME');
  const result = draft(page);
  expect(result?.steps.filter(({ run }) => run)).toHaveLength(2);
  expect(JSON.stringify(result)).not.toContain('legacy');
});

test('a variable that a page exports for its programs is listed as left out', () => {
  expect(draft(code('export AWS_PROFILE=prod\naws ecs list-clusters'))?.leftOut).toMatchObject([
    { text: 'export AWS_PROFILE=prod', reason: expect.stringContaining('connection must set it') },
  ]);
});

test.each(['dict://127.0.0.1:6379/FLUSHALL#', 'vm.drop_caches=3', 'a; id'])('an alert cannot supply %j', (instance) => {
  const { parameters = {} } = draft(code('curl -s $INSTANCE/metrics')) ?? {};
  const resolve = (value: string) => resolveParameters(parameters, {}, { alert: { labels: { instance: value } } });
  expect(resolve('db-1.internal:9100').params).toEqual({ instance: 'db-1.internal:9100' });
  expect(() => resolve(instance)).toThrow('must match');
});

test('the values of an alert fill the parameters', () => {
  const body = draft(code('kubectl logs $POD\nkubectl logs -n monitoring prometheus-0'));
  const { parameters, steps } = requireValidRunbook(
    stringify({ name: 'a', title: 'A', connection: 'a', ...body }),
    guard,
  );
  const { params } = resolveParameters(parameters, {}, { alert: { namespace: 'shop', labels: { pod: 'cart-1' } } });
  expect(steps.flatMap(({ run }) => (run ? renderShell(run, createResolver({ params })) : []))).toEqual([
    "kubectl -n 'shop' logs 'cart-1'",
    "kubectl logs -n monitoring 'prometheus-0'",
  ]);
});

test('a value that the alert lacks keeps no other step from running, and neither does a check that fails', () => {
  expect(draft(code('kubectl get nodes\nkubectl describe node <node>'))).toMatchObject({
    steps: [
      { run: 'kubectl get nodes', successCodes: expect.arrayContaining([1]) },
      { name: 'Continue with the page' },
    ],
    leftOut: [{ reason: 'The alert has no usable value for node.' }],
  });
});

test('a computed variable is the output of a step, and its uses are left out with that step', () => {
  const page = (command: string) => code(`$ export NS="$(${command})"\n$ kubectl -n $NS get pods`);
  expect(listRuns(page('kubectl get ns -o name'))?.[1]).toBe('kubectl -n «steps.check1.outputs.NS» get pods');
  expect(draft(page('findns --all'))).toBeUndefined();
});

test('the steps share one connection, and output is not listed as a command', () => {
  const text = code(`${check}\nkubectl get nodes\nNAME STATUS\nhost unreachable\nkubectl get nodes`);
  expect(draft(text)).toMatchObject({
    steps: [{ run: 'kubectl get nodes' }, { name: 'Continue with the page' }],
    leftOut: [{ text: check, reason: expect.stringContaining('another connection') }],
  });
});

test('a draft says when it does not list every command', () => {
  const commands = Array.from({ length: 70 }, (_, index) => code(`${check}/${index}`)).join('');
  expect(draft(commands)?.description).toContain('Only 40 of 51');
  expect(draft(`## A${code(check)}## B\n${'> '.repeat(30)}\`${fix}\``)?.description).toContain('too long');
  expect(draft(code(check) + code(`ls /${'a'.repeat(3500)}`).repeat(4))?.description).toContain('too long');
});

test('selected commands keep the order of the page, and get a checkpoint and parameters', () => {
  const page = [fix, 'systemctl restart <unit>', check, other, 'systemctl stop cron'].map((item) => code(item));
  expect(select(page.join(''), 3, 2, 1)).toMatchObject({
    parameters: { unit: { type: 'string' } },
    steps: [
      { run: fix, checkpoint: true },
      { run: `systemctl restart \${{ params.unit }}`, checkpoint: true },
      { run: check },
      { run: other, checkpoint: true },
      { name: 'Continue with the page' },
    ],
    leftOut: [{ text: 'systemctl stop cron' }],
  });
  expect(() => select(code(check) + code(fix), 2)).toThrow('no entry 2');
});

test.each([
  ['is refused', 'rm -rf /var/lib/billing'],
  ['needs a terminal', 'kubectl edit deployment billing'],
  ['names an example', 'kubectl delete pod -n shop cart-x2x7q'],
  ['has an expression', `chmod 600 /srv/\${{ alert.title }}`],
  ['was shortened', `chmod 600 ${'/srv/file'.repeat(440)}`],
])('a selected command that %s is a manual step', (_name, command) => {
  expect(select(code(command) + code(check), 1).steps[0]).toHaveProperty('manual');
});

function propose(text: string, isPartial: boolean, ...items: [Instruction['phase'], string][]) {
  const chunks = toChunks(text);
  const chunk = chunks[0] ?? expect.unreachable();
  const instructions = items.map(([phase, command]) => ({ phase, command, text: 'Run it.', chunk }));
  return buildFromProposal({ instructions, isPartial, consistency: 1 }, chunks, guard);
}

test('a proposal gives no draft if none of its commands could run', () => {
  expect(propose(code('ssh db') + code(fix), false, ['step', 'ssh db'], ['step', fix])).toBeUndefined();
});

test('a proposed rollback is assigned only if there is one change', () => {
  const build = (isPartial: boolean, ...items: [Instruction['phase'], string][]) =>
    propose(`# Stuck${code(fix)}${code(other)}`, isPartial, ...items) ?? expect.unreachable();
  expect(build(false, ['step', fix], ['rollback', other]).steps).toMatchObject([
    { run: fix, rollback: { run: other } },
  ]);
  const { steps, leftOut } = build(true, ['step', fix], ['step', fix], ['rollback', other]);
  expect(steps.map(({ rollback, run, name }) => rollback ?? run ?? name)).toEqual([fix, fix, 'Continue with the page']);
  expect(leftOut).toMatchObject([{ text: other, reason: expect.stringContaining('rollback') }]);
});
