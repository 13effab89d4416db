import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import { type AuditEntry, type AuditEntryDraft, EventName } from '../../../../../src/contracts/incidents/audit-log.ts';
import { chainEntry, verifyChain } from '../../../../../src/core/platform/store/audit-chain.ts';
import { hashJson } from '../../../../../src/core/platform/store/hash.ts';

const scope = { tenant: 'default', incident: '01KTEST' };
const text = fc.string({ unit: 'grapheme', maxLength: 12 });
// Detail keys never come from external input, so __proto__ cannot occur.
const json = fc
  .jsonValue({ maxDepth: 2, stringUnit: 'grapheme' })
  .map((value) => JSON.parse(JSON.stringify(value).replaceAll('__proto__', 'proto')) as Json);
const draft: fc.Arbitrary<AuditEntryDraft> = fc.record({
  at: fc.integer({ min: 0, max: 4e12 }).map((millis) => new Date(millis).toISOString()),
  actor: fc.record({ kind: fc.constantFrom('system' as const, 'user' as const, 'webhook' as const), id: text }),
  event: fc.constantFrom(...EventName.options),
  subject: text,
  detail: fc.dictionary(fc.stringMatching(/^[a-z]{1,6}$/), json, { maxKeys: 4 }),
});
function buildChain(drafts: readonly AuditEntryDraft[]): AuditEntry[] {
  const entries: AuditEntry[] = [];
  for (const next of drafts) entries.push(chainEntry(scope, entries.at(-1), next));
  return entries;
}
const chain = fc.array(draft, { minLength: 3, maxLength: 6 }).map(buildChain);
const roundTrip = (entries: readonly AuditEntry[]): unknown[] => JSON.parse(JSON.stringify(entries)) as unknown[];
const findInvalidPosition = (entries: readonly unknown[]): number => {
  const result = verifyChain(entries);
  return result.ok ? 0 : result.at;
};

describe('an unmodified chain', () => {
  test('verifies and has consecutive sequence numbers', async () => {
    await fc.assert(
      fc.property(chain, (entries) => {
        expect(verifyChain(roundTrip(entries))).toEqual({
          ok: true,
          entries: entries.length,
          head: entries.at(-1)?.hash,
        });
        expect(entries.map((entry) => entry.seq)).toEqual(entries.map((_, index) => index + 1));
      }),
    );
  });

  test('verifies regardless of key order', async () => {
    await fc.assert(
      fc.property(chain, (entries) => {
        const reordered = entries.map((entry) => Object.fromEntries(Object.entries(entry).reverse()));
        expect(findInvalidPosition(roundTrip(reordered as never))).toBe(0);
      }),
    );
  });

  test('verifies when empty', () => {
    expect(verifyChain([])).toMatchObject({ ok: true, entries: 0 });
  });

  test('accepts text with a lone surrogate', () => {
    const half = '\u{1f4a5}'.slice(0, 1);
    const entry = chainEntry(scope, undefined, {
      at: '2026-03-01T08:00:00.000Z',
      actor: { kind: 'system', id: 'sweep' },
      event: 'incident_escalated',
      subject: '01KTEST',
      detail: { message: `boom ${half}`, [`a${half}`]: [half] },
    });
    expect(entry.detail).toEqual({ message: 'boom \ufffd', 'a\ufffd': ['\ufffd'] });
    expect(findInvalidPosition(roundTrip([entry]))).toBe(0);
  });
});

describe('verifyChain reports the position of', () => {
  test('any modified byte', async () => {
    await fc.assert(
      fc.property(chain, fc.nat(), fc.nat(), fc.integer({ min: 1, max: 255 }), (entries, entrySeed, byteSeed, mask) => {
        const index = entrySeed % entries.length;
        const bytes = Buffer.from(JSON.stringify(entries[index]));
        const offset = byteSeed % bytes.length;
        bytes[offset] = (bytes[offset] ?? 0) ^ mask;
        let changed: unknown = bytes.toString('utf8');
        try {
          changed = JSON.parse(changed as string);
        } catch {
          // Invalid JSON is passed on as a string, as it is when reading an exported log.
        }
        // Skip equivalent encodings, such as \u001f and \u001F.
        fc.pre(JSON.stringify(changed) !== JSON.stringify(entries[index]));
        expect(findInvalidPosition(roundTrip(entries).with(index, changed))).toBe(index + 1);
      }),
      { numRuns: 500 },
    );
  });

  test('a removed, duplicated or moved entry', async () => {
    await fc.assert(
      fc.property(chain, fc.nat(), fc.nat(), (entries, seed, other) => {
        const index = seed % entries.length;
        const all = roundTrip(entries);
        // Removing the last entry leaves a valid chain. Only the log head or an anchor reveals that.
        const without = all.toSpliced(index, 1);
        expect(findInvalidPosition(without)).toBe(index === entries.length - 1 ? 0 : index + 1);
        expect(findInvalidPosition(all.toSpliced(index, 0, all[index]))).toBe(index + 2);
        const to = other % entries.length;
        if (to !== index)
          expect(findInvalidPosition(all.with(index, all[to]).with(to, all[index]))).toBe(Math.min(index, to) + 1);
      }),
    );
  });

  test('the entry after one that was modified and rehashed', async () => {
    await fc.assert(
      fc.property(chain, fc.nat(), text, (entries, entrySeed, subject) => {
        const index = entrySeed % (entries.length - 1);
        const { hash: _, ...content } = entries[index] ?? expect.fail();
        fc.pre(content.subject !== subject);
        const forged = { ...content, subject };
        expect(findInvalidPosition(roundTrip(entries).with(index, { ...forged, hash: hashJson(forged) }))).toBe(
          index + 2,
        );
      }),
    );
  });

  test('an entry rehashed with a different sequence number', async () => {
    await fc.assert(
      fc.property(chain, fc.integer({ min: 1, max: 99 }), (entries, seq) => {
        fc.pre(seq !== entries.length);
        const { hash: _, ...content } = entries.at(-1) ?? expect.fail();
        const forged = { ...content, seq };
        const all = roundTrip(entries).with(-1, { ...forged, hash: hashJson(forged) });
        expect(findInvalidPosition(all)).toBe(entries.length);
      }),
    );
  });

  test('a gap in the middle or at the start', async () => {
    await fc.assert(
      fc.property(chain, fc.nat(), (entries, cut) => {
        const from = 1 + (cut % (entries.length - 2));
        expect(findInvalidPosition([...roundTrip(entries).slice(0, from), ...roundTrip(entries).slice(from + 1)])).toBe(
          from + 1,
        );
        expect(findInvalidPosition(roundTrip(entries).slice(from))).toBe(1);
      }),
    );
  });

  test('a correctly chained entry from another incident or tenant', async () => {
    await fc.assert(
      fc.property(chain, draft, (entries, foreign) => {
        for (const other of [
          { ...scope, incident: 'another' },
          { ...scope, tenant: 'another' },
        ])
          expect(findInvalidPosition(roundTrip([...entries, chainEntry(other, entries.at(-1), foreign)]))).toBe(
            entries.length + 1,
          );
      }),
    );
  });

  test.for<[string, unknown]>([
    ['nothing', null],
    ['text', 'an entry'],
    ['a list', []],
    ['an empty object', {}],
  ])('%s in place of an entry', async ([, value]) => {
    const entries = buildChain(await fc.sample(draft, { numRuns: 3, seed: 7 }));
    expect(findInvalidPosition(roundTrip(entries).with(1, value))).toBe(2);
  });

  test('an entry with an added field', async () => {
    const entries = buildChain(await fc.sample(draft, { numRuns: 3, seed: 7 }));
    expect(findInvalidPosition(roundTrip(entries).with(1, { ...entries[1], approvedBy: 'nobody' }))).toBe(2);
  });
});
