import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { sanitizeLog, sanitizeObject } from '../../../../../src/core/diagnosis/collect/sanitize.ts';
import { createEvidenceRedactor } from '../../../../../src/core/platform/common/evidence-redactor.ts';

const esc = String.fromCharCode(27);
const annotations = {
  'fault.sim/needs-memory': '128Mi',
  'kubectl.kubernetes.io/last-applied-configuration': '{"spec":{"password":"x"}}',
  'deployment.kubernetes.io/revision': '3',
};
const env = [
  { name: 'DB_PASSWORD', value: 'hunter2' },
  { name: 'SESSION', value: 'k9XbQ2mZp7Lr4TwVs8Nc1YaE' },
  { name: 'DATABASE_URL', value: 'postgres://app:hunter2@db:5432/x' },
  { name: 'CART_URL', value: 'http://cart:8080' },
  { name: 'AUTH_URL', value: 'http://auth:8080' },
  { name: 'TOKEN_TTL', value: '300' },
  { name: 'API_TOKEN', value: '' },
  { name: 'SECRET_REF', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
  { name: 'MODE', value: 'production' },
];
const object = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'cart', namespace: 'shop', uid: 'u', annotations, managedFields: [{ manager: 'kubectl' }] },
  spec: {
    selector: {},
    template: {
      metadata: { labels: { app: 'cart' }, annotations },
      spec: {
        containers: [{ name: 'app', args: ['--db-password=s3same'], command: ['run', '--token', 'plain'], env }],
        initContainers: [{ name: 'i', env }],
      },
    },
  },
} as unknown as KubeObject;

describe('sanitizeObject', () => {
  const sanitized = sanitizeObject(object, ['fault.sim/']) as unknown as typeof object & {
    spec: {
      template: {
        metadata: { annotations: object };
        spec: Record<string, { env: { name: string; value?: string }[] }[]>;
      };
    };
  };

  test('removes ignored annotations and managed fields from the object and its template', () => {
    expect(sanitized.metadata.annotations).toEqual({ 'deployment.kubernetes.io/revision': '3' });
    expect(sanitized.spec.template.metadata.annotations).toEqual({ 'deployment.kubernetes.io/revision': '3' });
    expect(sanitized.metadata).not.toHaveProperty('managedFields');
    expect(object.metadata).toHaveProperty('managedFields');
  });

  test.each(['containers', 'initContainers'])('redacts secret environment values in %s', (field) => {
    const values = Object.fromEntries(
      (sanitized.spec.template.spec[field]?.[0]?.env ?? []).map((item) => [item.name, item.value]),
    );
    const redacted = expect.stringMatching(/^secret:[0-9a-f]{8}$/);
    expect(values).toEqual({
      DB_PASSWORD: redacted,
      SESSION: redacted,
      DATABASE_URL: expect.stringMatching(/^postgres:\/\/app:secret:[0-9a-f]{8}@db:5432\/x$/),
      CART_URL: 'http://cart:8080',
      AUTH_URL: 'http://auth:8080',
      TOKEN_TTL: '300',
      API_TOKEN: '',
      SECRET_REF: undefined,
      MODE: 'production',
    });
    expect(JSON.stringify(sanitized)).toContain('secretKeyRef');
  });

  test('removes every secret and is idempotent', () => {
    expect(JSON.stringify(sanitized)).not.toMatch(/hunter2|s3same|k9XbQ2mZp7Lr4TwVs8Nc1YaE/);
    expect(sanitizeObject(sanitized, ['fault.sim/'])).toEqual(sanitized);
  });

  test('strips control characters from events before redacting', () => {
    const [C1, RLO] = [String.fromCharCode(0x9b), String.fromCharCode(0x202e)];
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'e' },
      reason: `Back${esc}[8mOff`,
      message: `${esc}[2J${C1}1;1Hone\rtwo\u0007${RLO}\tthree\r\nfour password=hun${esc}[0mter2`,
    };
    const result = sanitizeObject(event as unknown as KubeObject, []) as unknown as typeof event;
    expect(result.reason).toBe('BackOff');
    expect(result.message).toMatch(/^onetwo\tthree\nfour password=secret:[0-9a-f]{8}$/);
  });

  test('uses the same placeholder only for equal secrets', () => {
    const value = (text: string) =>
      JSON.stringify(
        sanitizeObject(
          { ...object, spec: { env: [{ name: 'PASSWORD', value: text }] } } as unknown as KubeObject,
          [],
          createEvidenceRedactor('key'),
        ),
      );
    expect(value('a')).toBe(value('a'));
    expect(value('a')).not.toBe(value('b'));
  });
});

test('keeps ConfigMap addresses, redacts secrets and drops bulk data', () => {
  const map = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'app', namespace: 'shop' },
    data: {
      DB_HOST: 'db.data',
      DB_PASSWORD: 'hunter2',
      'app.yaml': 'db:\n  password: hunter22\n',
      big: 'x '.repeat(100_000),
    },
    binaryData: { logo: 'AAAA' },
  };
  const { data, ...rest } = sanitizeObject(map as unknown as KubeObject, []) as unknown as typeof map;
  expect(data.DB_HOST).toBe('db.data');
  expect(JSON.stringify(data)).not.toContain('hunter2');
  expect(data.big.length).toBeLessThan(50_000);
  expect(rest).not.toHaveProperty('binaryData');
});

describe('sanitizeLog', () => {
  test('keeps the last lines, strips colors and redacts credentials', () => {
    expect(sanitizeLog(`one\ntwo\n${esc}[31mthree${esc}[0m\n`, 2)).toBe('two\nthree\n');
    expect(sanitizeLog(`a\r\nb`, 5)).toBe('a\nb');
    expect(sanitizeLog(`${esc}]0;title${String.fromCharCode(7)}x`, 5)).toBe('x');
    expect(sanitizeLog('password=hunter2', 5)).toMatch(/^password=secret:[0-9a-f]{8}$/);
    expect(sanitizeLog('', 5)).toBe('');
  });

  test('removes all control characters except tabs and line feeds', () => {
    const characters = Array.from({ length: 0xa0 }, (_, code) => String.fromCharCode(code)).filter(
      (character) => character !== esc,
    );
    const remaining = sanitizeLog(`${characters.map((character) => `${character}~`).join('')}`, 500);
    expect(remaining.replaceAll(/[ -~]/g, '')).toBe('\t\n');
  });

  test('redacts a secret that contains a color code', () => {
    expect(sanitizeLog(`password=${esc}[1mhunter2${esc}[0m`, 5)).not.toContain('hunter2');
  });

  test('truncates long lines', () => {
    expect(sanitizeLog('x'.repeat(100_000), 5).length).toBe(2000);
  });
});
