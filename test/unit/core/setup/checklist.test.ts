import { expect, test } from 'vitest';
import { buildChecklist, type SetupFacts } from '../../../../src/core/setup/checklist.ts';

const nothing: SetupFacts = {
  site: { mode: 'local', command: 'mendgate' },
  clusters: [],
  hasSimulatedCluster: false,
  awsRegions: [],
  webhooks: [],
  receivesAlarms: false,
  channels: [],
  hasEmail: false,
  recipients: 0,
  hasModel: false,
  metrics: [],
  hasSuccessCriteria: false,
};
const listItems = (facts: Partial<SetupFacts>) => buildChecklist({ ...nothing, ...facts }).items;

test.for<[Partial<SetupFacts>, string[]]>([
  [{}, []],
  [{ hasEmail: true }, []],
  [{ recipients: 2 }, []],
  [{ hasEmail: true, recipients: 1 }, ['channel']],
  [{ channels: [{ name: 'ops' }], hasModel: true }, ['channel', 'model']],
  [{ awsRegions: ['eu-west-1'], receivesAlarms: true }, ['target', 'alert-source', 'measure']],
  [{ awsRegions: ['eu-west-1'], clusters: ['prod'] }, ['target']],
  [{ hasSuccessCriteria: true }, ['measure']],
])('with %j, the items %j are done, and the others have something to copy', ([facts, done]) => {
  const items = listItems(facts);
  expect(items.filter(({ isDone }) => isDone).map(({ id }) => id)).toEqual(done);
  for (const { isDone, steps } of items) expect(steps.some(({ code }) => code)).toBe(!isDone);
});

const empty = { source: 'metrics', locations: [], canRunQueries: true };
const down = { ...empty, error: 'no answer' };

test.for<[SetupFacts['metrics'], boolean, RegExp]>([
  [[empty], false, /^Source metrics has no request metrics/],
  [[down, down], false, /^Source metrics could not be read: no answer\. After a fix/],
  [[down, { ...empty, locations: ['shop', 'auth'] }], true, /^request metrics \(auth, shop\)$/],
  [[{ ...empty, locations: [...'abcdefg'] }], true, /e and 2 more\)$/],
])('whether the sources %j are a measure of success', ([metrics, isDone, message]) => {
  expect(listItems({ metrics }).at(-1)).toMatchObject({ isDone, message: expect.stringMatching(message) });
});

test.for([true, false])('own queries are suggested only if a source can run them: %s', (canRunQueries) => {
  const { steps = [] } = listItems({ metrics: [{ ...empty, canRunQueries }] }).at(-1) ?? {};
  expect(steps.some(({ code }) => code?.includes('--total-query'))).toBe(canRunQueries);
});

test.for<[string, SetupFacts['site'], string, string]>([
  ['a host', nothing.site, 'mendgate webhooks add alerts --source alertmanager --cluster prod', '--llm-model MODEL'],
  [
    'the Helm chart',
    { mode: 'local', command: 'mendgate', helm: { release: 'sre', namespace: 'tools' } },
    'webhooks:\n  alerts: { source: alertmanager',
    'config:\n  llmProvider: PROVIDER',
  ],
  [
    'AWS',
    { mode: 'aws', url: 'https://m.example.com' },
    '--server https://m.example.com webhooks add',
    "llm: 'PROVIDER'",
  ],
])('the steps are those of %s', ([, site, alertSource, model]) => {
  const code = listItems({ site, clusters: ['prod'] })
    .flatMap(({ steps }) => steps.map((step) => step.code))
    .join('\n');
  expect(code).toContain(alertSource);
  expect(code).toContain(model);
});

test('a test alert is offered once the required items are done', () => {
  const facts = { ...nothing, clusters: ['prod'], webhooks: ['alerts'] };
  expect(buildChecklist(facts).testWebhook).toBeUndefined();
  expect(buildChecklist({ ...facts, channels: [{ name: 'ops' }] }).testWebhook).toBe('alerts');
});
