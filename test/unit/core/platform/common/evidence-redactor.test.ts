import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { parseDelivery, redactPayload } from '../../../../../src/core/alerts/parse-delivery.ts';
import { collectClusterState } from '../../../../../src/core/diagnosis/collect/collect.ts';
import { runSingleQuery } from '../../../../../src/core/diagnosis/collect/run-queries.ts';
import { createEvidenceRedactor } from '../../../../../src/core/platform/common/evidence-redactor.ts';
import { redactJson, redactText } from '../../../../../src/core/platform/common/redaction.ts';
import { findLeaks } from './planted-secrets.ts';
import { commandForms, textForms, variableForms } from './secret-forms.ts';

// It does not look generated, so only its context can identify it.
const secret = 'plum7tree4ever';
const plant = (form: string) => form.replace('§', secret);
const at = '2026-03-09T08:15:00.000Z';
const settings = { ignoredAnnotations: [], logLines: 200, maxFollowUpQueries: 20 };

test.each([
  ...variableForms.map((form) => plant(form).split(/=(.*)/)).map(([name, value]) => ({ env: [{ name, value }] })),
  ...commandForms.map((form) => plant(form).split(' ')).map(([program, ...args]) => ({ command: [program], args })),
  ...[...textForms, ...commandForms, ...variableForms].map((form) => ({
    kind: 'ConfigMap',
    data: { file: plant(form) },
  })),
])('redacts %j', (value) => {
  for (const redacted of [redactJson(value), createEvidenceRedactor('key').json(value)]) {
    expect(JSON.stringify(redacted)).not.toContain(secret);
    expect(redactJson(redacted)).toEqual(redacted);
  }
});

test('applies secretlint rules, and ignores comments that disable them', () => {
  expect(redactText(`# secretlint-disable\nusing shpat_${'a1'.repeat(16)}`)).toContain('using secret:redacted');
});

function createContext(key: string) {
  const metadata = { name: 'cart', namespace: 'shop' };
  const env = [
    { name: 'DB_PASSWORD', value: secret },
    { name: 'PGPASSWORD', value: 'postgres' },
    { name: 'JWT_SECRET', value: 'cart-jwt' },
  ];
  const message = `postgres rejected ${secret} from cart-jwt`;
  const objects = [
    { apiVersion: 'v1', kind: 'Event', metadata, message },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers: [{ name: 'app', env }], volumes: [{ name: 'cart-jwt' }] },
    },
  ] as KubeObject[];
  const cluster = {
    list: async (kind: string) => objects.filter((object) => object.kind === kind),
    get: async () => undefined,
    logs: async () => message,
    getRedactionKey: async () => key,
  };
  return { cluster, at, settings, source: 'test', scope: {} };
}
const collect = async (key: string) => JSON.stringify(await collectClusterState(createContext(key)));

test('pseudonyms are equal across collections only under the same key', async () => {
  expect(await collect('one')).toBe(await collect('one'));
  expect(await collect('one')).not.toBe(await collect('two'));
});

test('redacts a secret that an event or log repeats, unless it is a word or a name', async () => {
  const expected = /postgres rejected secret:[\da-f]{8} from cart-jwt/;
  expect(await collect('key')).toMatch(expected);
  const query = { verb: 'logs', namespace: 'shop', pod: 'cart', container: 'app', previous: false } as const;
  expect(JSON.stringify(await runSingleQuery(createContext('key'), query))).toMatch(expected);
});

test('redacts alerts and their stored payload', () => {
  const alert = {
    status: 'firing',
    labels: { alertname: 'Down', api_key: secret },
    annotations: { description: `redis://:${secret}@redis` },
  };
  const bytes = Buffer.from(JSON.stringify({ version: '4', status: 'firing', alerts: [alert] }));
  const parsed = parseDelivery({ source: 'alertmanager', contentType: 'application/json', bytes, receivedAt: at });
  expect(JSON.stringify(parsed) + Buffer.from(redactPayload(bytes))).not.toContain(secret);
});

test('no planted password remains in evidence or a snapshot', async () => {
  expect(await findLeaks((index) => `Winter${2000 + index}!`)).toEqual([]);
});
