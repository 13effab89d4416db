import { describe, expect, it } from 'vitest';
import { selectPassage, shortenAround, shortenOutput } from '../../../src/text/excerpt.ts';

const quota =
  "(service search) was unable to place a task. Reason: You've reached the limit on the number of vCPUs you can run concurrently. For more information, see the Troubleshooting section of the Amazon ECS Developer Guide.";
const filler = 'The worker took the next job from the queue. '.repeat(20);

describe('shortenAround', () => {
  it.each([70, 100, 140, 200])('keeps the cause and drops the pointer to documentation in %i characters', (limit) => {
    const short = shortenAround(quota, limit);
    expect(short).toContain('reached the limit on the number of vCPUs');
    expect(short).not.toMatch(/information|Guide/);
  });

  it.each([
    [
      `sync orders: ${'call the next layer: '.repeat(20)}dial tcp 10.0.0.4:5432: connection refused`,
      'connection refused',
    ],
    [`${filler}KeyError: 'region'\n${filler}`, "KeyError: 'region'"],
    [`IllegalStateException: pool is closed\n${'\tat a.b.Error.missing(Error.java:1)\n'.repeat(30)}`, 'pool is closed'],
    [
      `${'注文を処理しています。'.repeat(30)}接続が拒否されました。${'次の注文に進みます。'.repeat(30)}`,
      '接続が拒否されました',
    ],
    [`${'a word '.repeat(80)}no space left on device ${'a word '.repeat(80)}`, 'no space left on device'],
  ])('keeps the clause that states the failure (%#)', (text, failure) => {
    expect(shortenAround(text, 100)).toContain(failure);
  });

  it('keeps the start and the end of a text without a failure', () => {
    expect(shortenAround(`Started. ${filler}Done.`, 80)).toMatch(/^Started\. .* … .*Done\.$/);
  });

  it('keeps the passage that has the most terms', () => {
    const text = `Summary: mailer is slow. ${filler}The SMTP server answers 421, so the mailer needs a pool. ${filler}`;
    expect(shortenAround(text, 80, ['Mailer', 'smtp', '421'])).toBe(
      '… The SMTP server answers 421, so the mailer needs a pool. …',
    );
    expect(shortenAround(`${'あ'.repeat(500)}証明書の更新${'い'.repeat(500)}`, 60, ['証明書'])).toContain('証明書');
  });

  it('never exceeds the limit or splits a character', () => {
    for (const text of [quota, '😀'.repeat(200), `a${'😀'.repeat(200)}`, 'x'.repeat(400), ' '.repeat(400)]) {
      for (let limit = 0; limit < 220; limit += 7) {
        const short = shortenAround(text, limit);
        expect(short.length).toBeLessThanOrEqual(limit);
        expect(short).not.toContain('\ufffd');
      }
    }
  });

  it.each(['x', 'see ', 'error: ', ' '])('shortens a long repetition of "%s"', (unit) => {
    expect(shortenAround(unit.repeat(20_000), 200, ['absent']).length).toBeLessThanOrEqual(200);
  });
});

it("keeps the start, the failure and the end of a program's output", () => {
  const progress = 'copied a file\n'.repeat(500);
  const output = shortenOutput(`starting\n${progress}cp: permission denied\n${progress}done`, 1000);
  expect(output).toMatch(/^starting\n.*cp: permission denied.*\ndone$/s);
  expect(output.length).toBeLessThanOrEqual(1000);
});

it.each([
  [[], 'quota exceeded'],
  [['replicas'], 'replicas=3'],
])('selects an unbroken passage for the terms %j', (terms, expected) => {
  const filler = 'a=1, '.repeat(100);
  const line = `${filler}replicas=3, ${filler}quota exceeded, ${filler}`;
  const passage = selectPassage(line, 100, terms);
  expect(passage).toContain(expected);
  expect(line).toContain(passage);
  expect(passage.length).toBeLessThanOrEqual(100);
});
