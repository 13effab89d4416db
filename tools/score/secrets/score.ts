// Run by main.ts.
import { afterAll, test } from 'vitest';
import { type LastLine, readLastLines } from '../../../test/support/last-lines.ts';
import { sendLastLine } from '../../../test/support/server/crash-messages.ts';

const cases = readLastLines(process.env.LAST_LINES ?? '');
const results: (LastLine & { email: string; leaks: string[]; lost: string[] })[] = [];

test.for(cases)('line %#', async (item) => {
  const { email, slack, raw } = await sendLastLine(item.line);
  const { secret, meaning = [] } = item;
  const sent = [email, slack, raw].join('\n');
  // A part of a secret that is long enough to help a guess counts too, unless the line has it elsewhere.
  const parts = secret
    ?.split(/\s+/)
    .filter((part) => part.length >= 8 && !item.line.replaceAll(secret, '').includes(part));
  const leaks = secret === undefined ? [] : [secret, ...(parts ?? [])].filter((part) => sent.includes(part));
  const lost = meaning.filter((word) => !email.includes(word) || !slack.includes(word));
  results.push({ ...item, email, leaks, lost });
});

afterAll(() => {
  const leaked = results.filter(({ leaks }) => leaks.length > 0);
  const damaged = results.filter(({ lost }) => lost.length > 0);
  for (const { line, email, leaks, lost } of [...leaked, ...damaged]) {
    const why = /^Why: .*(?:\n {4}.*)*/m.exec(email)?.[0] ?? email;
    console.log(`\n${leaks.length > 0 ? `Leaked: ${leaks[0]}` : `Lost: ${lost.join(', ')}`}\nLine: ${line}\n${why}`);
  }
  const count = (field: keyof LastLine) => results.filter((item) => item[field] !== undefined).length;
  console.log(`\nSecrets that reach a message: ${leaked.length} of ${count('secret')}`);
  console.log(`Lines that lose their meaning: ${damaged.length} of ${count('meaning')}`);
});
