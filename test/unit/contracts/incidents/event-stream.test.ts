import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { AuditLogQuery } from '../../../../src/contracts/api/incidents.ts';
import { type AuditEntry, EventName } from '../../../../src/contracts/incidents/audit-log.ts';
import {
  parseStreamEvent,
  StreamEvent,
  serializeStreamEvent,
  webSocketLimits,
} from '../../../../src/contracts/incidents/event-stream.ts';

const buildEntry = (overrides: Partial<AuditEntry> = {}): AuditEntry => ({
  tenant: 'default',
  incident: '01KTEST',
  seq: 7,
  at: '2026-03-01T08:00:00.000Z',
  actor: { kind: 'user', id: 'ada' },
  event: 'decision_made',
  subject: 'h1',
  detail: { reason: 'a comment', secret: 'hunter2' },
  prev: '0'.repeat(64),
  hash: '1'.repeat(64),
  ...overrides,
});

describe('stream events', () => {
  test('identify the entry and include only the listed details', () => {
    expect(JSON.parse(serializeStreamEvent(buildEntry()))).toEqual({
      event: 'decision_made',
      tenant: 'default',
      incident: '01KTEST',
      seq: 7,
      subject: 'h1',
      detail: { by: 'ada', reason: 'a comment' },
      at: '2026-03-01T08:00:00.000Z',
    });
  });

  test('round-trip for any entry and stay under 2 KB', async () => {
    const entries = fc.record({
      event: fc.constantFrom(...EventName.options),
      seq: fc.integer({ min: 1, max: 9_999_999_999 }),
      subject: fc.string({ unit: 'binary', maxLength: 2000 }),
    });
    await fc.assert(
      fc.property(entries, (overrides) => {
        const frame = serializeStreamEvent(buildEntry(overrides));
        expect(Buffer.byteLength(frame)).toBeLessThan(2048);
        expect(parseStreamEvent(frame)).toEqual({
          ...StreamEvent.parse(JSON.parse(frame)),
          subject: overrides.subject.slice(0, 256),
        });
      }),
    );
  });

  test('accept unknown event names from a newer server', () => {
    expect(
      parseStreamEvent(serializeStreamEvent(buildEntry()).replace('decision_made', 'runbook_changed'))?.event,
    ).toBe('runbook_changed');
  });

  test.each<[string, unknown]>([
    ['nothing', undefined],
    ['bytes', Buffer.from(serializeStreamEvent(buildEntry()))],
    ['an empty message', ''],
    ['other JSON', '[]'],
    ['truncated JSON', serializeStreamEvent(buildEntry()).slice(0, 40)],
    ['an invalid sequence number', serializeStreamEvent(buildEntry()).replace('"seq":7', '"seq":0')],
    [
      'an oversized message',
      JSON.stringify({ ...JSON.parse(serializeStreamEvent(buildEntry())), more: 'x'.repeat(40_000) }),
    ],
  ])('reject %s', (_, data) => expect(parseStreamEvent(data)).toBeUndefined());

  test('never throw while parsing', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.anything(), fc.json(), fc.string()), (data) => {
        const parsed = parseStreamEvent(data);
        if (parsed !== undefined) expect(StreamEvent.parse(parsed)).toEqual(parsed);
      }),
    );
  });
});

describe('audit log query', () => {
  test('defaults to the first 200 entries', () => {
    expect(AuditLogQuery.parse({})).toEqual({ after: 0, limit: 200 });
    expect(AuditLogQuery.parse({ after: '7', limit: '500' })).toEqual({ after: 7, limit: 500 });
  });

  test.each([
    { after: '-1' },
    { after: '1.5' },
    { after: 'x' },
    { after: '1e12' },
    { cursor: 'x' },
    { limit: '0' },
    { limit: '501' },
    { limit: 'Infinity' },
  ])('rejects %j', (query) => expect(AuditLogQuery.safeParse(query).success).toBe(false));
});

test('WebSocket limits match the API Gateway quotas', () => {
  expect(webSocketLimits).toMatchObject({
    connectionSeconds: 7200,
    idleSeconds: 600,
    ticketSeconds: 60,
    maxMessageBytes: 4096,
  });
});
