import { describe, expect, test } from 'vitest';
import {
  findVariableMentions,
  matchVariablePattern,
} from '../../../../../../src/core/evidence/cluster/configuration/missing-variable.ts';
import {
  namedVariablePatterns,
  unnamedVariablePatterns,
} from '../../../../../../src/core/evidence/cluster/configuration/missing-variable-patterns.ts';

const cases = (kind: 'examples' | 'counterexamples') =>
  [...namedVariablePatterns, ...unnamedVariablePatterns].flatMap((pattern) =>
    pattern[kind].map((text) => ({ id: pattern.id, text, pattern })),
  );

describe('missing variable patterns', () => {
  test.each(cases('examples'))('$id: $text', ({ pattern, text }) => {
    const hits = matchVariablePattern(pattern, text);
    expect(hits.length).toBeGreaterThan(0);
    if (namedVariablePatterns.includes(pattern)) expect(hits[0]?.mention.name).toMatch(/^[A-Za-z_]{2,}/);
    else expect(hits[0]?.mention.name).toBeUndefined();
  });

  test.each(cases('counterexamples'))('$id does not match: $text', ({ pattern, text }) => {
    expect(matchVariablePattern(pattern, text)).toEqual([]);
  });

  test.each(cases('counterexamples'))('no pattern extracts a name from: $text', ({ text }) => {
    expect(findVariableMentions(text).filter((mention) => mention.name !== undefined)).toEqual([]);
  });

  test.each([
    'WARN  DATABASE_URL is not set',
    'level=warning msg="DATABASE_URL is not set"',
    '{"level":"info","msg":"DATABASE_URL is not set"}',
    'DATABASE_URL is not set, falling back to sqlite',
    'optional variable SENTRY_DSN is not set',
    'The "TAG" variable is not set. Defaulting to a blank string.',
    'SENTRY_DSN is not set: error reporting disabled',
    '2026-03-03 INFO FEATURE_FLAGS is unset',
  ])('ignores a non-fatal line: %s', (line) => {
    expect(findVariableMentions(line)).toEqual([]);
  });

  test('returns unique names in log order, with the unnamed mention last', () => {
    const log = 'B_URL is not set\nrequired environment variable is not set\nA_URL must be set\nB_URL is not set';
    expect(findVariableMentions(log).map((mention) => mention.name)).toEqual(['B_URL', 'A_URL', undefined]);
  });

  test('a long hostile log is read in linear time', { tags: ['slow'] }, () => {
    const log = [
      'environment variable '.repeat(100_000),
      'A_'.repeat(1_000_000),
      '"'.repeat(1_000_000),
      'missing '.repeat(250_000),
      'A_URL must be set',
    ].join('\n');
    // Sized so that quadratic matching exceeds the test timeout.
    expect(findVariableMentions(log).map(({ name }) => name)).toContain('A_URL');
  });
});
