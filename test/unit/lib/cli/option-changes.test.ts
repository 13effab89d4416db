import { expect, test } from 'vitest';
import { listOptionChanges } from '../../../../lib/cli/option-changes.ts';

type Options = Record<string, unknown>;
const service = (name: string) => `arn:aws:ecs:eu-west-1:111122223333:service/${name}`;
const scale = (...names: string[]) => ({ awsActions: { 'ecs.scale': names.map(service) } });
const prod = { kind: 'kubeconfig', id: 'prod.eu', secret: 'cluster.prod', reader: 'read' };

test.each<Options>([
  { tenant: 'acme' },
  { multiTenant: true },
  { llmModel: 'eu.anthropic.claude-sonnet-4-6' },
  { llm: 'off' },
  { openSearch: 'off' },
  { alarmPrefixes: [] },
  { caFile: 'sha256:1' },
  { key: 'arn:aws:kms:eu-west-1:111122223333:key/1' },
  { jobConcurrency: 8 },
  { memory: { api: 2048 } },
  { clusters: [prod] },
  { anOptionOfAnotherRelease: 1 },
  scale('web'),
])('stops if %j is dropped', (before) => {
  expect(listOptionChanges(before, {})).toEqual([
    expect.stringMatching(`^${Object.keys(before)}\\S* is no longer set`),
  ]);
});

test.each<[Options, Options, string]>([
  [{}, { tenant: 'acme' }, 'tenant changes the tenant: from "default" to "acme"'],
  [{ llmModel: 'eu.a' }, { llmModel: 'us.a' }, 'llmModel changes where data goes: from "eu.a" to "us.a"'],
  [{}, { removal: 'destroy' }, 'removal changes where data goes: from "retain" to "destroy"'],
  [scale('a', 'b'), scale('a', '*'), `what may be changed: adds ["${service('*')}"] and removes ["${service('b')}"]`],
  [{ clusters: [prod] }, { clusters: [{ ...prod, executor: 'x' }] }, 'clusters.prod.eu changes what may be changed'],
  [
    { memory: { api: 600, sweeper: 600 } },
    { memory: { api: 700 } },
    'memory.sweeper is no longer set: from 600 to the default',
  ],
])('stops if %j becomes %j', (before, after, expected) => {
  expect(listOptionChanges(before, after)).toEqual([expect.stringContaining(expected)]);
});

test.each<[string, Options, Options]>([
  ['a tuned value', { logLevel: 'debug' }, { logLevel: 'info', jobConcurrency: 8 }],
  ['a default that is no longer written', { tenant: 'default', awsActions: {} }, {}],
  ['a default that is now written', {}, { llm: 'bedrock' }],
  [
    'another order',
    { ...scale('a', 'b'), clusters: [prod, { id: 'b' }] },
    { clusters: [{ id: 'b' }, prod], ...scale('b', 'a') },
  ],
  ['an undefined field', { clusters: [prod] }, { clusters: [{ ...prod, executor: undefined }] }],
])('continues after %s', (_, before, after) => {
  expect(listOptionChanges(before, after)).toEqual([]);
});
