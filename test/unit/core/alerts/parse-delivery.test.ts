import canonicalize from 'canonicalize';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { AlertSource, ParsedDelivery } from '../../../../src/contracts/alerts/alert.ts';
import { type ErrorCode, MendgateError } from '../../../../src/contracts/common/errors.ts';
import { computeFingerprint, getCorrelationKey } from '../../../../src/core/alerts/fingerprint.ts';
import { alertLimits } from '../../../../src/core/alerts/normalize.ts';
import {
  buildAlert,
  encodeJson,
  listPayloads,
  parse,
  readPayload,
  receivedAt,
} from '../../../support/builders/alert-payloads.ts';

const allowedCodes: ErrorCode[] = ['InvalidInput', 'TooLarge', 'Unsupported'];
const minimal = encodeJson({ alerts: [{ status: 'firing', labels: { alertname: 'A' } }] });

function tryParse(source: AlertSource, bytes: Uint8Array, contentType?: string): ParsedDelivery | MendgateError {
  try {
    return parse(source, bytes, contentType);
  } catch (thrown) {
    if (thrown instanceof MendgateError) return thrown;
    throw thrown;
  }
}
const expectError = (source: AlertSource, body: unknown): MendgateError => {
  const result = tryParse(source, encodeJson(body));
  if (!(result instanceof MendgateError)) throw new Error('expected an error');
  return result;
};

/** Asserts that parsing throws a documented error or returns a result that satisfies the schema and limits. */
function assertInvariants(source: AlertSource, bytes: Uint8Array, contentType?: string): void {
  const result = tryParse(source, bytes, contentType);
  if (result instanceof MendgateError) {
    expect(allowedCodes).toContain(result.code);
    expect(result.message.length).toBeLessThan(3000);
    expect(result.hint).not.toBe('');
    return;
  }
  expect(ParsedDelivery.parse(result)).toEqual(result);
  for (const alert of result.alerts) {
    expect(Object.keys(alert.labels).length).toBeLessThanOrEqual(alertLimits.labels);
    for (const [name, value] of Object.entries(alert.labels)) {
      expect(name.length).toBeLessThanOrEqual(alertLimits.labelName);
      expect(value.length).toBeLessThanOrEqual(alertLimits.labelValue);
    }
    // Throws if a lone surrogate was not replaced.
    expect(canonicalize(alert)).toBeTypeOf('string');
    expect(computeFingerprint('t', 'h', alert)).toMatch(/^[0-9a-f]{64}$/);
    expect([3, 6]).toContain(getCorrelationKey('c', alert).split('/').length);
  }
}

describe('content types', () => {
  test.each<[AlertSource, string, boolean]>([
    ['alertmanager', 'application/json', true],
    ['alertmanager', 'Application/JSON; charset=UTF-8', true],
    ['alertmanager', 'application/json;charset="utf-8"', true],
    ['alertmanager', 'application/json; charset=iso-8859-1', false],
    ['alertmanager', 'application/x-amz-json-1.1', false],
    ['alertmanager', 'application/jsonp', false],
    ['alertmanager', 'text/plain', false],
    ['alertmanager', 'application/x-www-form-urlencoded', false],
    ['alertmanager', '', false],
    ['cloudwatch', 'application/x-amz-json-1.1', true],
    ['cloudwatch', 'application/json; charset=utf-8', true],
    // SNS sends JSON as text/plain.
    ['cloudwatch', 'text/plain; charset=UTF-8', true],
    ['cloudwatch', 'text/html', false],
  ])('%s as %s: %s', (source, contentType, read) => {
    const bytes = source === 'alertmanager' ? minimal : readPayload('cloudwatch', 'alarm');
    const result = tryParse(source, bytes, contentType);
    expect(result instanceof MendgateError ? result.code : 'read').toBe(read ? 'read' : 'Unsupported');
  });
});

describe('validation errors identify the field', () => {
  const valid = { status: 'firing', labels: { alertname: 'A' } };
  test.each<[string, unknown, RegExp]>([
    ['not an object', [], /^\(whole body\): /],
    ['null', null, /^\(whole body\): /],
    ['no alerts', { version: '4' }, /^alerts: /],
    ['alerts is not an array', { alerts: {} }, /^alerts: /],
    [
      'one invalid alert among valid ones',
      { alerts: [valid, valid, valid, { ...valid, labels: null }] },
      /^alerts\[3\]\.labels: /,
    ],
    ['no labels at all', { alerts: [{ ...valid, labels: {} }] }, /^alerts\[0\]\.labels: .*at least one/],
    ['a non-string label', { alerts: [{ ...valid, labels: { pod: [] } }] }, /^alerts\[0\]\.labels\.pod: /],
    ['an unknown status', { alerts: [{ ...valid, status: 'suppressed' }] }, /^alerts\[0\]\.status: /],
    [
      'a non-string annotation',
      { alerts: [{ ...valid, annotations: { summary: {} } }] },
      /^alerts\[0\]\.annotations\.summary: /,
    ],
    ['eight invalid alerts', { alerts: Array(8).fill({}) }, /^alerts\[0\].*; and 11 more$/],
  ])('alertmanager, %s', (_, body, expected) => {
    const error = expectError('alertmanager', body);
    expect([error.code, error.message]).toEqual(['InvalidInput', expect.stringMatching(expected)]);
  });

  const read = (name: string) => JSON.parse(new TextDecoder().decode(readPayload('cloudwatch', name)));
  const event = read('alarm');
  const sns = (changed: object) => ({ ...read('sns-alarm'), ...changed });
  const snsAlarm = (changed: object) =>
    sns({ Message: JSON.stringify({ ...JSON.parse(read('sns-alarm').Message), ...changed }) });
  test.each<[string, unknown, RegExp]>([
    ['another service', { ...event, source: 'aws.ec2' }, /^source: /],
    ['an unknown event type', { ...event, 'detail-type': 'CloudWatch Alarm Mood Change' }, /^detail-type: /],
    ['an SNS message without a topic', { Type: 'Notification', Message: '{}' }, /^AlarmName: /],
    ['no name', { ...event, detail: { ...event.detail, alarmName: '' } }, /^detail\.alarmName: /],
    ['an invisible name', { ...event, detail: { ...event.detail, alarmName: '\u0007' } }, /^detail\.alarmName: /],
    ['no state', { ...event, detail: { alarmName: 'a' } }, /^detail\.state: /],
    ['an overlong ID', { ...event, id: 'x'.repeat(513) }, /^id: /],
    ['a plain text SNS message', sns({ Message: 'Your budget is used up.' }), /^Message: not JSON/],
    ['an empty SNS message', sns({ Message: '' }), /^Message: empty/],
    ['an SNS message that is not an alarm', sns({ Message: '{"Records":[]}' }), /^AlarmName: /],
    [
      'an SNS message with an event from another service',
      sns({ Message: JSON.stringify({ ...event, source: 'aws.ec2' }) }),
      /^source: /,
    ],
    ['an unknown state', snsAlarm({ NewStateValue: 'FINE' }), /^NewStateValue: /],
    ['an invisible name in a message', snsAlarm({ AlarmName: '\u0007' }), /^detail\.alarmName: /],
  ])('cloudwatch, %s', (_, body, expected) => {
    const error = expectError('cloudwatch', body);
    expect([error.code, error.message]).toEqual(['InvalidInput', expect.stringMatching(expected)]);
  });

  test('cloudwatch, deeply nested JSON in an SNS message', () => {
    const error = expectError('cloudwatch', sns({ Message: '['.repeat(5000) }));
    expect([error.code, error.message]).toEqual(['TooLarge', expect.stringContaining('32 levels')]);
  });
});

describe('limits', () => {
  test('accepts a 10 MiB body and rejects one more byte', () => {
    const padded = (size: number) => {
      const bytes = new Uint8Array(size).fill(0x20);
      bytes.set(minimal);
      return bytes;
    };
    expect(parse('alertmanager', padded(alertLimits.bytes)).alerts).toHaveLength(1);
    expect(tryParse('alertmanager', padded(alertLimits.bytes + 1))).toMatchObject({ code: 'TooLarge' });
  });

  test('accepts 1,000 realistic alerts', () => {
    const labels = Object.fromEntries(Array.from({ length: 12 }, (_, index) => [`label_${index}`, `value ${index}`]));
    const alerts = Array.from({ length: 1000 }, (_, index) => ({
      status: 'firing',
      labels: { alertname: 'KubePodCrashLooping', pod: `cart-7d9c6b5f4-x2x8k-${index}`, ...labels },
      annotations: { summary: 'A pod keeps restarting.', description: 'd'.repeat(200) },
      startsAt: receivedAt,
      endsAt: '0001-01-01T00:00:00Z',
      generatorURL: 'https://prometheus.example.com/graph?g0.expr=up',
      fingerprint: `f${index}`,
    }));
    expect(parse('alertmanager', encodeJson({ version: '4', alerts })).alerts).toHaveLength(1000);
  });

  test('truncates long text without splitting a character', () => {
    const alert = buildAlert(
      { alertname: 'n'.repeat(600), namespace: 'x'.repeat(300), long: '🛒'.repeat(600), pod: 'p' },
      { annotations: { description: `a${'🐢'.repeat(9000)}` }, fingerprint: 'f'.repeat(3000) },
    );
    expect(alert.title).toBe(`${'n'.repeat(511)}…`);
    expect(alert.namespace).toBe(`${'x'.repeat(255)}…`);
    expect(alert.labels.long).toBe(`${'🛒'.repeat(511)}…`);
    expect(alert.description).toBe(`a${'🐢'.repeat(4095)}…`);
    expect(alert.senderId).toHaveLength(2048);
  });

  test('keeps the first 100 labels by name and reports the rest', () => {
    const labels = Object.fromEntries(
      Array.from({ length: 130 }, (_, index) => [`l${String(index).padStart(3, '0')}`, 'v']),
    );
    const reordered = Object.fromEntries(Object.entries({ namespace: 'shop', ...labels, zone: 'a' }).reverse());
    const read = parse('alertmanager', encodeJson({ alerts: [{ status: 'firing', labels: reordered }] }));
    expect(Object.keys(read.alerts[0]?.labels ?? {})).toEqual(Object.keys(labels).slice(0, 100));
    expect(read.alerts[0]?.namespace).toBe('shop');
    expect(read.ignored).toEqual([{ item: 'alerts[0].labels', reason: 'dropped 32 labels over the limit of 100' }]);
  });

  test('removes control characters and bidirectional overrides', () => {
    const alert = buildAlert(
      { alertname: 'Disk\u001b[31m full\u202e' },
      { annotations: { summary: 'a\r\nb\u0000c\td' } },
    );
    expect(alert.title).toBe('Disk [31m full');
    expect(alert.description).toBe('a\nb c\td');
  });

  test.each([
    ['javascript:alert(1)', undefined],
    ['https://prometheus.example.com/graph?g0.expr=up', 'https://prometheus.example.com/graph?g0.expr=up'],
    ['https://a.example/"><script>', undefined],
    [`https://a.example/${'a'.repeat(2048)}`, undefined],
    ['/graph', undefined],
  ])('keeps only safe HTTP links: %s', (generatorURL, link) => {
    expect(buildAlert({ alertname: 'A' }, { generatorURL }).link).toBe(link);
  });

  test.each([
    ['0001-01-01T00:00:00Z', undefined],
    ['2026-11-20T04:00:00.123456789+01:00', '2026-11-20T03:00:00.123Z'],
    ['2026-11-20T03:00:00.5+0000', '2026-11-20T03:00:00.500Z'],
    ['2026-11-20 03:00:00', undefined],
    ['2026', undefined],
    ['yesterday', undefined],
  ])('accepts only valid timestamps with an offset: %s', (startsAt, expected) => {
    expect(buildAlert({ alertname: 'A' }, { startsAt }).startedAt).toBe(expected);
  });

  test('accepts an empty delivery and reports it', () => {
    const read = parse('alertmanager', encodeJson({ alerts: [] }));
    expect([read.alerts, read.ignored.map((entry) => entry.reason)]).toEqual([[], ['the delivery contains no alerts']]);
  });
});

test('label names cannot pollute the prototype', () => {
  const text =
    '{"alerts":[{"status":"firing","labels":{"alertname":"A","__proto__":"x","constructor":"y","hasOwnProperty":"z","toString":"t"}}]}';
  const [alert] = parse('alertmanager', new TextEncoder().encode(text)).alerts;
  expect(Object.entries(alert?.labels ?? {})).toEqual([
    ['alertname', 'A'],
    ['constructor', 'y'],
    ['hasOwnProperty', 'z'],
    ['toString', 't'],
  ]);
  expect(Object.getPrototypeOf(alert?.labels)).toBe(Object.prototype);
  expect({}).not.toHaveProperty('alertname');
});

describe('fuzzing yields only documented errors or valid results', () => {
  const source = fc.constantFrom(...AlertSource.options);
  const samples = AlertSource.options.flatMap((sourceId) =>
    listPayloads(sourceId).map((name) => ({ sourceId, bytes: readPayload(sourceId, name) })),
  );

  test('arbitrary bytes under arbitrary content types', async () => {
    await fc.assert(
      fc.property(
        source,
        fc.uint8Array({ maxLength: 300 }),
        fc.option(fc.string(), { nil: undefined }),
        assertInvariants,
      ),
      { numRuns: 500 },
    );
  });

  test('arbitrary JSON', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(source, fc.json({ stringUnit: 'binary', maxDepth: 6 }), (sourceId, text) =>
        assertInvariants(sourceId, new TextEncoder().encode(text)),
      ),
      { numRuns: 500 },
    );
  });

  test('real payloads with bytes inserted or removed', async () => {
    const edit = fc.record({ at: fc.nat(), remove: fc.nat(40), insert: fc.uint8Array({ maxLength: 8 }) });
    await fc.assert(
      fc.property(fc.constantFrom(...samples), fc.array(edit, { maxLength: 4 }), ({ sourceId, bytes }, edits) => {
        let mutated = [...bytes.subarray(0, 6000)];
        for (const { at: index, remove, insert } of edits)
          mutated = mutated.toSpliced(index % mutated.length, remove, ...insert);
        assertInvariants(sourceId, Uint8Array.from(mutated));
      }),
      { numRuns: 300 },
    );
  });

  test('real payloads with each value replaced by an object that cannot be converted to a string', {
    tags: ['slow'],
  }, () => {
    for (const { sourceId, bytes } of samples.filter((sample) => sample.bytes.length < 3000)) {
      const json = new TextDecoder().decode(bytes);
      for (const index of listSetters(JSON.parse(json)).keys()) {
        const body: unknown = JSON.parse(json);
        listSetters(body)[index]?.({ toString: 1, valueOf: 1 });
        assertInvariants(sourceId, encodeJson(body));
      }
    }
  });

  test('real payloads with one value replaced at random', { tags: ['slow'] }, async () => {
    const anything = fc.oneof(
      fc.jsonValue({ stringUnit: 'binary' }),
      utf16String(1000, 3000),
      utf16String(0, 20),
      fc.dictionary(utf16String(0, 6), utf16String(0, 6)),
      fc.constantFrom('\ud800', '\u0000', '__proto__', { __proto__: null }, [], {}, -0, 1e308),
    );
    await fc.assert(
      fc.property(fc.constantFrom(...samples), fc.nat(), anything, ({ sourceId, bytes }, position, value) => {
        const body: unknown = JSON.parse(new TextDecoder().decode(bytes));
        const setters = listSetters(body);
        setters[position % setters.length]?.(value);
        assertInvariants(sourceId, encodeJson(body));
      }),
      { numRuns: 1500 },
    );
  });
});

/** Generates arbitrary UTF-16 strings, including lone surrogates. */
function utf16String(minLength: number, maxLength: number): fc.Arbitrary<string> {
  const unit = fc.oneof(fc.integer({ min: 0xd7f0, max: 0xe010 }), fc.nat(0xffff));
  return fc.array(unit, { minLength, maxLength }).map((codes) => String.fromCharCode(...codes));
}

/** A setter for every value of a document. */
function listSetters(value: unknown): ((replacement: unknown) => void)[] {
  if (typeof value !== 'object' || value === null) return [];
  const parent = value as Record<string, unknown>;
  return Object.keys(parent).flatMap((name) => [
    (replacement: unknown) => {
      parent[name] = replacement;
    },
    ...listSetters(parent[name]),
  ]);
}
